import { writeSync } from "node:fs";
import { join, resolve } from "node:path";
import { succeeds } from "../../engine/lib/result.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import { STAYS_STOPPED } from "../../engine/model/node/node-warnings.ts";
import { missingEnvironment } from "../../engine/model/node/runtime-environment.ts";
import { bunLogger, type NodeLogger } from "../../engine/node/bun-platform.ts";
import { isWorkerOnly, personalOwner } from "../../engine/node/known-servers.ts";
import { LogCopy } from "../../engine/node/node-log.ts";
import type { RunningNode } from "../../engine/node/server.ts";
import { readSuperseded } from "../../engine/storage/small-files/recovery-files.ts";
import { type Args, flagNames, givenFlag, inGroup, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { exemptLoopbackFromProxy } from "../cli/process/loopback-proxy.ts";
import { requireLinux } from "../cli/process/require-linux.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { EXIT_DISK, EXIT_FAILED, EXIT_REJECTED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import { VERSION } from "../cli/version.ts";
import type { World } from "../cli/world.ts";
import { joinedDirectory } from "../data-root/data-root.ts";
import { stopTaskHosts } from "../data-root/node-process.ts";
import { rejectBusyOldHosts, stopOldHosts } from "../data-root/old-task-hosts.ts";
import { writeProcessFile } from "../data-root/process-file.ts";
import { connectAsNode, untilShutdown } from "./drain-on-exit.ts";
import { ephemeralDirectory } from "./ephemeral-directory.ts";
import { fitMinFree } from "./fit-min-free.ts";
import { hostSettingsOf } from "./host-settings-of.ts";
import { hideJoinSecret, JOIN_ARGS, joinOrMove } from "./join-or-move.ts";
import { readMovedMembers } from "./moved-members.ts";
import { awaitSavedAddress } from "./own-address.ts";
import { runDoctor } from "./run-doctor.ts";
import { nodeSettings } from "./settings/node-settings.ts";
import { withSealed } from "./settings/permission-flags.ts";
import { personalSettings } from "./settings/personal-settings.ts";
import { type ReloadSettings, runningSettings } from "./settings/running-settings.ts";
import { CONFIG_ARG, SETTING_ARGS, settingArgs } from "./settings/settings.ts";
import { rejectLimitsUnlessTemporary, runTemporaryWorker } from "./temporary-worker.ts";

const FLAGS = {
  ...settingArgs(["dir"]),
  config: CONFIG_ARG,
  ephemeral: inGroup(
    "raft",
    switchFlag("Keep all state in memory; it is lost when the node stops"),
    5,
  ),
  ...JOIN_ARGS,
  ...SETTING_ARGS,
};

type AgentArgs = Args<typeof FLAGS>;

export const agent = command({
  name: "agent",
  ignoresContext: true,
  summary: "Run a node in the foreground, for example under systemd",
  operation: "local",
  examples: [
    "nl agent --dir /var/lib/nl/n1",
    "nl agent --join TOKEN --addr 10.0.0.1:7181",
    "nl agent --join TOKEN --addr 10.0.0.1:7181 --dir /var/lib/nl/n2 --listen 10.0.0.2:7171",
    "nl agent --dir /var/lib/nl/n1 --listen 10.1.0.1:7171 --addr 10.1.0.2:7171,10.1.0.3:7171",
    "nl agent --roles worker --join TOKEN --addr 10.0.0.1:7181 --idle-exit 10m --lifetime 4h",
    "nl agent --config /etc/nl/node.yaml --profile production",
    "nl agent --ephemeral",
  ],
  args: FLAGS,
  run: runAgent,
});

async function runAgent(typed: AgentArgs, world: World): Promise<number> {
  requireLinux();
  exemptLoopbackFromProxy(process.env);
  const started = await nodeSettings(typed, world);
  const { args, warnings } = started;
  const { config, reload } = runningSettings(typed, world, started);
  const isEphemeral = args.ephemeral === true;
  const joins = !isEphemeral && args.join !== undefined;
  const named = config.directory ?? (joins ? joinedDirectory(world.env) : null);
  // Make the path absolute: the task host receives it and has another working directory.
  const given = named === null ? null : resolve(named);
  if (isEphemeral) rejectMember(args);
  else if (given === null) {
    throw new UsageError(
      "--dir is missing",
      "for a local cluster: nl up; for an in-memory node: nl agent --ephemeral",
    );
  }
  const logCopy = new LogCopy();
  const logger = bunLogger({
    level: () => config.logLevel,
    write: (line) => {
      writeLog(line);
      logCopy.write(line);
    },
    fields: {},
    isTerminal: world.errIsTerminal,
  });
  restartWithRuntimeOptions(given, world);
  if (given !== null) await joinOrMove(given, args, world);
  hideJoinSecret(args, world);
  for (const warning of warnings) logger.log("warn", warning);
  const ephemeral = given === null ? await ephemeralDirectory(world) : null;
  const directory = given ?? ephemeral?.nodeDirectory ?? "";
  const serving = { directory, isEphemeral, config, reload, logger, logCopy, world };
  try {
    return await (rejectSuperseded(serving) ?? serve(serving));
  } finally {
    await ephemeral?.remove();
  }
}

/** The runtime reads its options only at startup. `nl up` sets them; systemd and users do not. */
function restartWithRuntimeOptions(directory: string | null, world: World): void {
  const isPersonal = directory !== null && personalOwner(directory) !== null;
  const env = missingEnvironment(world.env, { isPersonal });
  if (env !== null) world.restart(env);
}

/** A member that restarted with an empty log would break its Raft promises to the others. */
function rejectMember(args: AgentArgs): void {
  const named = givenFlag(args, ["dir", ...flagNames(JOIN_ARGS)]);
  if (named === undefined) return;
  throw new UsageError(
    `--ephemeral cannot be used with --${named}: it creates its own temporary cluster`,
    "remove one of the two flags",
  );
}

/** If the log's reader is gone or too slow, lines are dropped and the node keeps serving. */
function writeLog(line: string): void {
  succeeds(() => writeSync(2, line));
}

type Serving = {
  readonly directory: string;
  readonly isEphemeral: boolean;
  readonly config: NodeConfig;
  readonly reload: ReloadSettings;
  readonly logger: NodeLogger;
  readonly logCopy: LogCopy;
  readonly world: World;
};

/** The exit code of a node that has yielded to a successor or another copy; null for any other node. */
function rejectSuperseded(options: Serving): number | null {
  const reason = readSuperseded(options.directory);
  return reason === null ? null : reportFailure({ reason, error: null, isRejected: true }, options);
}

async function serve(options: Serving): Promise<number> {
  const { directory, isEphemeral, config, logger, world } = options;
  const reload = withLoggedResult(options.reload, logger);
  const stopping = world.interrupted;
  rejectLimitsUnlessTemporary(directory, config);
  await rejectBusyOldHosts(directory);
  fitMinFree(config, directory);
  // On a terminal, SIGHUP means that the window was closed, and the node should exit too.
  if (!world.inIsTerminal) process.on("SIGHUP", () => void reload());
  const isWorker = isWorkerOnly(directory);
  const waiting = { bindHost: config.bindHost, logger, stopping };
  if (!isWorker && !(await awaitSavedAddress(directory, waiting))) return 0;
  if (config.membersAt.length === 0)
    Object.assign(config, { membersAt: readMovedMembers(directory) });
  const start = isWorker ? startWorking : startServing;
  const { node, opened, temporary } = await start({ ...options, reload });
  options.logCopy.start(directory);
  recordProcess(join(directory, "agent.json"), stopping);
  logger.log("info", "serving", { node: opened.identity.nodeId, address: opened.rpcAddress });
  if (temporary !== undefined) {
    const leaving = { ...temporary, directory, config, stopping, logger };
    const failure = await Promise.race([runTemporaryWorker(node, leaving), bug()]);
    return failure === null ? 0 : reportFailure({ reason: failure, error: null }, options);
  }
  const connect = connectAsNode(opened, config);
  const own = { nodeId: opened.identity.nodeId, directory, connect, logger };
  const shutdown = untilShutdown(own, { config, stopping }).then(() => "shutdown" as const);
  const end = await Promise.race([shutdown, node.failed, bug()]);
  if (end === "shutdown") {
    logger.log(
      "info",
      isEphemeral ? "stopping the node and its tasks" : "stopping; tasks keep running",
    );
    await node.stop();
    return 0;
  }
  // No agent will adopt the tasks, and the cluster may have given their keys to other jobs.
  if (end.isRejected) stopTaskHosts(directory);
  return reportFailure(end, options);
}

/** `nl up` must not take an agent that is stopping for one that is up. */
function recordProcess(path: string, stopping: AbortSignal): void {
  writeProcessFile(path, process.pid, stopping.aborted);
  stopping.addEventListener("abort", () =>
    succeeds(() => writeProcessFile(path, process.pid, true)),
  );
}

function reportFailure(end: Awaited<RunningNode["failed"]>, { logger, world }: Serving): number {
  if (end.isRejected) logger.log("info", STAYS_STOPPED);
  logger.log("error", end.reason);
  world.err(`error: ${end.reason}\n`);
  if (end.isRejected) return EXIT_REJECTED;
  return end.error === null ? EXIT_FAILED : EXIT_DISK;
}

async function startServing(options: Serving) {
  const { directory, isEphemeral, config, reload, logger } = options;
  if (config.roles === "worker") {
    throw new UsageError(
      `${directory} is not the data directory of a worker node`,
      "to join as a worker node: --roles worker --join TOKEN (nl cluster join --worker)",
    );
  }
  const [{ startNode }, { diskOf, openNode, openEphemeralNode }] = await Promise.all([
    import("../../engine/node/server.ts"),
    import("../../engine/node/open-node.ts"),
  ]);
  const opened = orFail(await (isEphemeral ? openEphemeralNode(directory) : openNode(directory)));
  const worker =
    config.roles === "server" ? null : await createTaskHosts(options, opened.identity.nodeId);
  const minFreeBytes = () => config.minFreeBytes;
  const disk = diskOf({ directory: isEphemeral ? null : directory, minFreeBytes, logger });
  const parts = { ...opened, disk, worker, config, reload, version: VERSION, logger };
  const node = orFail(await startNode({ ...parts, runDoctor: () => runDoctor(directory) }));
  return { opened, node, temporary: undefined };
}

/**
 * A steady, light load is too much for the runtime's idle collections and too little for its other
 * full collections, so a worker would gain a megabyte of garbage per minute. Its heap is small, and
 * it has no leadership to lose in the pause. A server allocates enough to be collected anyway.
 */
const WORKER_GC_INTERVAL_MILLIS = 180_000;

/** Starts a worker node, whatever roles are configured: it has no Raft log. */
async function startWorking(options: Serving) {
  const { directory, config, reload, logger } = options;
  const [{ startWorker }, { diskOf, openWorker }] = await Promise.all([
    import("../../engine/node/worker.ts"),
    import("../../engine/node/open-node.ts"),
  ]);
  const opened = orFail(await openWorker(directory));
  Object.assign(config, personalSettings(directory, config));
  const worker = await createTaskHosts(options, opened.identity.nodeId);
  const disk = diskOf({ directory, minFreeBytes: () => config.minFreeBytes, logger });
  const parts = { ...opened, disk, worker, config, reload, version: VERSION, logger };
  const node = await startWorker({ ...parts, runDoctor: () => runDoctor(directory) });
  setInterval(() => Bun.gc(true), WORKER_GC_INTERVAL_MILLIS).unref();
  return { opened, node, temporary: node.temporary };
}

/** A signal has no reply, so the result is logged. */
const withLoggedResult =
  (reload: ReloadSettings, logger: NodeLogger): ReloadSettings =>
  async () => {
    const reloaded = await reload();
    if (reloaded.ok) {
      const { changed, waiting } = reloaded.value;
      const names = { changed: changed.join(" "), waitingForAStart: waiting.join(" ") };
      logger.log("info", "reloaded the configuration", names);
    } else logger.log("error", `the configuration was not reloaded: ${reloaded.error.message}`);
    return reloaded;
  };

/** Reports an invariant violation in the loop. The node stops rather than guess. */
function bug(): Promise<never> {
  const { promise, reject } = Promise.withResolvers<never>();
  process.once("uncaughtException", reject);
  process.once("unhandledRejection", reject);
  return promise;
}

async function createTaskHosts({ directory, config, logger }: Serving, nodeId: string) {
  const { TaskHosts } = await import("../../engine/task-host/client/task-hosts.ts");
  await stopOldHosts(directory);
  const { choice, plainFor } = config.drivers;
  return new TaskHosts({
    directory,
    command: (directory) =>
      selfCommand(
        ...["task-host", "--dir", directory, "--node", nodeId, "--driver", choice],
        ...["--min-free", String(config.minFreeBytes)],
        // Narrower permissions reach the host in its settings file.
        ...(plainFor === "everyone" ? ["--allow-plain"] : []),
      ),
    permissions: withSealed(config.permissions, directory),
    settings: hostSettingsOf(config),
    logger,
  });
}
