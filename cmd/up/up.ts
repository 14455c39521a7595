import { DRIVERS } from "../../engine/model/job-spec.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { gpuFlag } from "../agent/settings/gpu-flags.ts";
import { mergeSettings } from "../agent/settings/merge-settings.ts";
import { nodeSettings } from "../agent/settings/node-settings.ts";
import { allowFlag } from "../agent/settings/permission-flags.ts";
import { settingArgs } from "../agent/settings/settings.ts";
import { choiceFlag } from "../agent/settings/typed-settings.ts";
import { type Args, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { Interrupted, ignoringClosedPipe } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { requireLinux } from "../cli/process/require-linux.ts";
import { asTyped, shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import { VERSION } from "../cli/version.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { changeOfUp, reportOutdatedServers } from "../cluster/outdated-servers.ts";
import { FORCE_ARG } from "../cluster/rolling/upgrade-obstacles.ts";
import { noteStoppedLines } from "../crontab/note-stopped-lines.ts";
import {
  type Choices,
  LOOPBACK_HOST,
  type LocalCluster,
  readClusterFile,
  type SavedSettings,
} from "../data-root/cluster-file.ts";
import { dataRoot, forPeople } from "../data-root/data-root.ts";
import { agentPid } from "../data-root/node-process.ts";
import { rejectClusterElsewhere } from "../data-root/other-machine.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { Steps } from "../print/steps.ts";
import { applySettings } from "./apply-settings.ts";
import { readBootFile } from "./at-boot/boot-file.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { disableAtBoot, enableAtBoot } from "./at-boot/set-at-boot.ts";
import { awaitSavedHost } from "./await-saved-host.ts";
import type { BringUp } from "./bring-up.ts";
import { checkUpgrade } from "./check-upgrade.ts";
import { createLocalCluster, nodeCount, portBase } from "./create-cluster.ts";
import { checkHost, splitListenFlag } from "./listen-host.ts";
import { moveAside } from "./move-aside.ts";
import { moveCluster, nodesOnPorts } from "./move-cluster.ts";
import { promptForConsent, withRunnableDriver } from "./plain-consent.ts";
import { COLUMNS_MAX, printEndpoints, warnOfOtherCluster } from "./print-endpoints.ts";
import { withLocalClient } from "./roll-locally.ts";
import {
  editedFile,
  isSetting,
  requireFile,
  SETTING_HINTS,
  savedSettings,
} from "./saved-settings.ts";
import {
  adoptBootVariables,
  mergeVariables,
  neededVariables,
  unappliedVariables,
} from "./saved-variables.ts";
import { SettingsChange } from "./settings-change.ts";
import { reportOtherBuilds, reportUpgradeByStart } from "./upgrade-nodes.ts";

const FLAGS = {
  nodes: valueFlag("1|3|5", "Number of nodes (default 3)"),
  "port-base": valueFlag(
    "PORT",
    "First gRPC port (default 7171); also changes the ports of an existing cluster",
  ),
  listen: valueFlag(
    "ADDRESS",
    "Accept other machines at this address of this machine (default 127.0.0.1)",
  ),
  driver: valueFlag("NAME", "Task driver: auto, docker, process or plain (default auto)"),
  ...settingArgs(["allow", "gpu"]),
  "at-boot": switchFlag(
    "Also start at boot and keep running after logout; --no-at-boot undoes this",
  ),
  upgrade: switchFlag("Restart running nodes one by one with this binary; jobs keep running"),
  force: FORCE_ARG,
  fresh: switchFlag("Move existing data aside and start a new cluster"),
};

export type UpArgs = Args<typeof FLAGS>;

export const up = command({
  name: "up",
  summary: "Start a local cluster, and optionally run a command as its first job",
  operation: "local",
  examples: [
    "nl up",
    "nl up -- echo hello",
    "nl up --nodes 1 --at-boot",
    "nl up --upgrade",
    "nl up --listen 10.0.0.1",
  ],
  args: FLAGS,
  foreign: SETTING_HINTS,
  takesCommand: true,
  run: runUp,
});

const MOVED_AWAY =
  "nothing to start: the servers of this cluster run on other machines; see nl status\n";

async function runUp(typed: UpArgs, world: World): Promise<number> {
  requireLinux();
  const args = splitListenFlag(typed, world);
  checkFlags(args);
  const root = dataRoot(args.data, world.env);
  const starting = ignoringClosedPipe(world);
  rejectClusterElsewhere(root);
  await awaitSavedHost(root, { args, world: starting });
  await withRootLock(root, starting, async () => {
    rejectClusterElsewhere(root);
    const isFresh = args.fresh === true;
    // A fresh cluster takes the old one's setup.
    const isAtBoot = args["at-boot"] ?? (isFresh && readBootFile(root) !== null);
    if (args["at-boot"] === false) {
      disableAtBoot(new NodeUnits(root, world.env), starting);
      noteStoppedLines(root, "after a reboot", starting);
    }
    if (isFresh) await moveAside(root, starting);
    const known = orFail(readClusterFile(root));
    if (known?.nodes.length === 0) return reportMovedAway(args, starting);
    return start({ args, world: starting, root, known, isAtBoot });
  });
  return args.jobCommand.length === 0 ? 0 : runFirst(root, { args, world });
}

function reportMovedAway(args: UpArgs, world: World): void {
  world.err(asTyped(MOVED_AWAY, world.env));
  const ignored = [
    ...Object.keys(world.env).filter(isSetting),
    ...(["listen", "port-base", "driver", "allow", "gpu"] as const)
      .filter((name) => args[name] !== undefined)
      .map((name) => `--${name}`),
  ];
  if (ignored.length === 0) return;
  const remedy = asTyped("nl cluster add --SETTING VALUE HOST", world.env);
  world.err(
    `warning: ignored ${ignored.join(", ")}; to change a setting, run for every server: ${remedy}\n`,
  );
}

function checkFlags(args: UpArgs): void {
  nodeCount(args);
  choiceFlag("driver", args.driver, { values: DRIVERS });
  if (args.upgrade && args.fresh) {
    throw new UsageError("--upgrade cannot be used with --fresh", "remove one of the two flags");
  }
  portBase(args);
  allowFlag(args);
  gpuFlag(args);
}

async function start(options: {
  readonly args: UpArgs;
  readonly world: World;
  readonly root: string;
  readonly known: LocalCluster | null;
  readonly isAtBoot: boolean;
}): Promise<void> {
  const { args, world, root, known } = options;
  const { interrupted } = world;
  const steps = new Steps(world, COLUMNS_MAX);
  const gpus = args.gpu !== undefined ? { NL_GPU: gpuFlag(args).join(",") } : {};
  const consent = await promptForConsent(known, { args, world });
  const settings = savedSettings({ ...world.env, ...gpus, ...consent }, known?.settings);
  requireFile(settings, world.env);
  const configured = { ...world, env: { ...world.env, ...settings } };
  // Invalid settings are reported before a node starts or they are saved.
  const { config } = await nodeSettings(args, configured);
  const hasStore = config.objectStore !== null && config.objectStore !== "off";
  const flags = await readChoices(args, configured);
  const host = args.listen ?? known?.host ?? LOOPBACK_HOST;
  await checkHost(host, settings);
  const count = known?.nodes.length ?? nodeCount(args);
  const running = ifRunning(root, known);
  if (running === null) printHeading(known, count, { root, steps, world });
  requireSameSize(known, args);
  const found = known ?? (await createLocalCluster({ root, count, args, steps, world }));
  const nodes = await nodesOnPorts({ root, cluster: found }, portBase(args));
  if (interrupted.aborted) throw new Interrupted("the cluster was created but not started: nl up");
  await checkIfUpgrade({ root, cluster: found, steps }, { host, args });
  const before = adoptBootVariables(root, found);
  const variables = neededVariables(mergeVariables(world.env, before.variables ?? {}), hasStore);
  const choices = { ...flags, settings: unlessEmpty(settings), variables: unlessEmpty(variables) };
  const change = new SettingsChange(root, before, choices);
  change.follow(await moveCluster({ host, nodes }, { root, cluster: change.cluster, steps }));
  if (options.isAtBoot) await enableAtBoot(new NodeUnits(root, world.env), change.cluster, steps);
  const isNew = known === null;
  const keepsDriver = running !== null && running.driver === change.cluster.driver;
  const applying = { root, change, isNew, keepsDriver, steps, world };
  const restarting = change.pending;
  const result = await applySettings(applying, args.upgrade === true);
  const { cluster } = change;
  const isNamed = args.data !== undefined;
  const data = isNamed ? ` --data ${shellWord(root)}` : "";
  reportOtherBuilds({ ...applying, cluster }, result, `nl up --upgrade${data}`);
  await reportUpgradeByStart({ ...applying, cluster }, result);
  reportUnapplied({ ...applying, cluster }, hasStore, `nl cluster restart${data}`);
  const started = [...restarting, ...result.started];
  await warnOfOutdatedServers({ ...applying, cluster }, { config, args, started });
  printEndpoints({ root, isNamed, isNew, running, cluster, up: result, world });
  warnOfOtherCluster(cluster, { args, world });
}

/** New settings alone restart no agent of another build. */
async function checkIfUpgrade(
  local: Pick<BringUp, "root" | "cluster" | "steps">,
  { host, args }: { readonly host: string; readonly args: UpArgs },
): Promise<void> {
  const { root, cluster } = local;
  const startsAgent =
    args.upgrade === true ||
    host !== (cluster.host ?? LOOPBACK_HOST) ||
    cluster.nodes.some(({ id }) => agentPid(root, id) === null);
  if (startsAgent) await checkUpgrade(local, args.force === true);
}

/** These restart nothing: variables differ from shell to shell, and nl cannot undo an edit. */
function reportUnapplied(
  { root, cluster, steps, world }: BringUp,
  hasStore: boolean,
  command: string,
): void {
  const unapplied = [...unappliedVariables(root, cluster, hasStore), ...editedFile(root, cluster)];
  if (unapplied.length === 0) return;
  const restart = asTyped(command, world.env);
  steps.warn(`changes to ${unapplied.join(" ")} are saved; to apply them: ${restart}`);
}

async function warnOfOutdatedServers(
  options: BringUp,
  applied: {
    readonly config: NodeConfig;
    readonly args: UpArgs;
    readonly started: readonly string[];
  },
): Promise<void> {
  const { config, args, started } = applied;
  if (options.isNew || started.length === 0) return;
  await withLocalClient(options, (client) =>
    reportOutdatedServers(client, changeOfUp(config), { args, world: options.world }),
  );
}

/** The settings that are saved as flags. */
async function readChoices(typed: UpArgs, world: World): Promise<Choices> {
  const { args } = await mergeSettings(typed, {
    ...world,
    env: { ...world.env, NL_CONFIG: "" },
  });
  const driver = args.driver ?? null;
  return {
    ...(driver === null ? {} : { driver }),
    ...(args.allow !== undefined ? { allow: allowFlag(args) } : {}),
  };
}

const unlessEmpty = (values: SavedSettings): SavedSettings | undefined =>
  Object.keys(values).length === 0 ? undefined : values;

const ifRunning = (root: string, cluster: LocalCluster | null): LocalCluster | null =>
  cluster?.nodes.some(({ id }) => agentPid(root, id) !== null) ? cluster : null;

function printHeading(
  known: LocalCluster | null,
  count: number,
  { root, steps, world }: { readonly root: string; readonly steps: Steps; readonly world: World },
): void {
  const name = known?.name ?? "dev";
  const data = forPeople(root, world.env);
  steps.line(`nl ${VERSION} · cluster "${name}" · ${counted(count, "node")} · data in ${data}`);
  world.err("\n");
}

function requireSameSize(known: LocalCluster | null, args: UpArgs): void {
  const { nodes } = args;
  if (known !== null && nodes !== undefined && Number(nodes) !== known.nodes.length) {
    throw nlFailure(
      "wrong_state",
      `the local cluster has ${counted(known.nodes.length, "node")}, and nl up cannot resize it`,
      "add a node: nl cluster join; remove one: nl cluster leave NODE; start another " +
        "cluster: nl up --data DIR",
    );
  }
}

async function runFirst(root: string, context: CommandContext<UpArgs>): Promise<number> {
  const { world } = context;
  const { runJob } = await import("../jobs/submit/run-job.ts");
  world.err("\n");
  const args = await withRunnableDriver(root, context);
  return runJob({ args, world, detach: false });
}
