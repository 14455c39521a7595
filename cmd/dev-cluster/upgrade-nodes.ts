import { readFileSync } from "node:fs";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import {
  runningExecutable,
  runsAnotherExecutable,
  tryStat,
} from "../../engine/task-host/executable.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { asTyped } from "../cli/program-name.ts";
import { agentPid, stopAgent } from "../data-root/node-process.ts";
import { readBootFile, writeBootFile } from "./at-boot/boot-file.ts";
import { installedService } from "./at-boot/boot-state.ts";
import { setCronLine } from "./at-boot/cron-line.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { type BringUp, bringUp, type Up } from "./bring-up.ts";

type Agent = { readonly id: string; readonly pid: number };

const STOP_LIMIT_MILLIS = 8_000;

/** Warns of running nodes that have another build than this command. */
export function reportOtherBuilds(options: BringUp, up: Up, command: string): void {
  const agents = outdatedAgents(options).filter(({ pid }) => !isCopy(pid));
  if (agents.length === 0) return;
  const { steps, world } = options;
  const running = `the nl that runs on ${agents.map(({ id }) => id).join(" ")}`;
  if (up.featureLevel > FEATURE_LEVEL) {
    steps.warn(`this nl is older than ${running}`);
    return;
  }
  const isNewer =
    up.featureLevel < FEATURE_LEVEL ||
    agents.every(({ pid }) => modifiedAt(pid) < modifiedAt(process.pid));
  const relation = isNewer ? "is newer than" : "is another build than";
  const hint = `to upgrade while jobs keep running: ${asTyped(command, world.env)}`;
  steps.warn(`this nl ${relation} ${running}; ${hint}`);
}

/**
 * Restarts each agent that runs another file than this command, and waits until it is in sync before
 * the next. The leader is last, which saves an election. Task hosts and their tasks keep running.
 */
export async function upgradeNodes(options: BringUp, before: Up): Promise<Up> {
  const { root, steps, world } = options;
  const position = ({ id }: Agent): number => Number(id === before.leaderId);
  const agents = outdatedAgents(options).toSorted((a, b) => position(a) - position(b));
  if (agents.length === 0) {
    steps.line("  ✓ nothing to upgrade: the running nodes have this build");
    return before;
  }
  checkUpgrade(options, agents, before);
  updateCronLine(options);
  let { leaderId } = before;
  for (const { id } of agents) {
    if (world.interrupted.aborted) throw new Interrupted("to continue: nl up --upgrade");
    await steps.step(
      `stopping the agent of ${id}`,
      () => stopNodeAgent(root, id),
      () => `stopped the agent of ${id}; its jobs keep running`,
    );
    ({ leaderId } = await bringUp({ ...options, only: id, requiresHost: true }));
  }
  steps.line(`  ✓ upgraded ${agents.map(({ id }) => id).join(" ")}`);
  return { ...before, leaderId };
}

const outdatedAgents = ({ root, cluster }: BringUp): readonly Agent[] =>
  cluster.nodes.flatMap(({ id }) => {
    const pid = agentPid(root, id);
    return pid !== null && runsAnotherExecutable(pid) ? [{ id, pid }] : [];
  });

/** Whether a process runs this build from another file. */
function isCopy(pid: number): boolean {
  const [own, other] = [runningExecutable(), runningExecutable(pid)];
  try {
    return (
      tryStat(own)?.size === tryStat(other)?.size && readFileSync(own).equals(readFileSync(other))
    );
  } catch {
    return false; // The process has exited.
  }
}

const modifiedAt = (pid: number): number => tryStat(runningExecutable(pid))?.mtimeMs ?? 0;

function checkUpgrade({ root, world }: BringUp, agents: readonly Agent[], up: Up): void {
  if (up.featureLevel > FEATURE_LEVEL) {
    throw nlFailure(
      "wrong_state",
      `this nl supports feature level ${FEATURE_LEVEL}, but the cluster is at ${up.featureLevel}`,
      "install a newer nl; a cluster cannot be downgraded (nl help upgrades)",
    );
  }
  if (up.missing.length > 0 && agents.length > 1) {
    throw nlFailure(
      "wrong_state",
      `cannot upgrade without ${up.missing.join(" ")}: restarting another node risks the quorum`,
      "fix the errors above, or remove the node: nl cluster leave NODE",
    );
  }
  for (const { id } of agents) {
    const path = installedService(new NodeUnits(root, world.env), id);
    if (path === null) continue;
    const hint = "replace the binary that this unit starts, then restart it with systemctl";
    throw nlFailure("wrong_state", `${id} is run by the service ${path}`, hint);
  }
}

/** Otherwise the next boot would start the old build. Units are rewritten when they start. */
function updateCronLine({ root, steps, world }: BringUp): void {
  const file = readBootFile(root);
  const [program = ""] = selfCommand();
  if (file?.method !== "cron" || file.program === program) return;
  const changed = setCronLine(root, true, world.env);
  if (changed.ok) writeBootFile(root, { ...file, program });
  else steps.warn(`your crontab still starts ${file.program} at boot: ${changed.error}`);
}

async function stopNodeAgent(root: string, id: string): Promise<void> {
  const pid = agentPid(root, id);
  if (pid === null || (await stopAgent(pid, STOP_LIMIT_MILLIS))) return;
  throw nlFailure("refused", `the agent of ${id} (pid ${pid}) did not exit`, "see: nl status");
}
