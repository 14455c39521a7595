import type { Client } from "../../engine/client/client.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../engine/model/feature-level.ts";
import { runningExecutable, tryStat } from "../../engine/task-host/executable.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { asFailure, NlFailure, orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { OLD_CLUSTER_STEPS, requireLevel } from "../cluster/add/binary-level.ts";
import { describeRise, savesHold } from "../cluster/rolling/downgrade.ts";
import { backupObstacles, scheduleObstacles } from "../cluster/rolling/upgrade-obstacles.ts";
import type { BringUp, Up } from "./bring-up.ts";
import { LocalHost } from "./local-host.ts";
import { otherBuilds, outdatedAgents } from "./other-builds.ts";
import { rollLocally, withLocalClient } from "./roll-locally.ts";
import { sourceOf } from "./source-agent.ts";

/** Warns of running nodes that have another build than this command. */
export function reportOtherBuilds(options: BringUp, up: Up, command: string): void {
  const agents = otherBuilds(options);
  if (agents.length === 0) return;
  const { steps, world } = options;
  const running = `the nl that runs on ${agents.map(({ id }) => id).join(" ")}`;
  const pending = options.change?.pending ?? [];
  if (pending.length > 0) {
    const verb = pending.length === 1 ? "runs" : "run";
    steps.warn(
      `${pending.join(" ")} still ${verb} with the previous settings; the new ones are saved`,
    );
  }
  if (up.featureLevel > FEATURE_LEVEL) {
    steps.warn(`this nl is older than ${running}`);
    return;
  }
  if (up.featureLevel < OLDEST_LEVEL) {
    steps.warn(`this nl is newer than ${running}, which it cannot upgrade while it runs`);
    steps.note(OLD_CLUSTER_STEPS);
    return;
  }
  const isNewer =
    up.featureLevel < FEATURE_LEVEL ||
    agents.every(({ pid }) => modifiedAt(pid) < modifiedAt(process.pid));
  const relation = isNewer ? "is newer than" : "is another build than";
  steps.warn(`this nl ${relation} ${running}; run ${asTyped(command, world.env)}`);
}

/** Starting a stopped cluster upgrades it too, but its schedules can be read only once it runs. */
export async function reportUpgradeByStart(options: BringUp, { started }: Up): Promise<void> {
  if (options.isNew || started.length === 0 || otherBuilds(options).length > 0) return;
  const lines = await withLocalClient(options, failingSchedules).catch((cause: unknown) => [
    `cannot check the schedules: ${asFailure(cause).message}; see: nl status`,
  ]);
  for (const line of lines) options.steps.warn(line);
}

async function failingSchedules(client: Client): Promise<readonly string[]> {
  const hasSecrets = orFail(await client.listSecrets()).secrets.length > 0;
  return [
    ...(await scheduleObstacles(client)),
    ...(hasSecrets ? await backupObstacles(client) : []),
  ];
}

/** Restarts each agent that runs another file than this command. Tasks keep running. */
export async function upgradeNodes(options: BringUp, before: Up): Promise<Up> {
  const { cluster, steps, world } = options;
  // The start of an older cluster has raised its level since `before`.
  const { featureLevel } = orFail(await withLocalClient(options, (client) => client.getStatus()));
  const ids = outdatedAgents(options).map(({ id }) => id);
  if (ids.length === 0) {
    steps.line("  ✓ nothing to upgrade: the running nodes have this build");
    // An earlier upgrade may still hold the level.
    if (featureLevel >= FEATURE_LEVEL) return before;
  }
  requireLevel(FEATURE_LEVEL, featureLevel);
  const rise = describeRise(featureLevel, { supportedLevel: FEATURE_LEVEL, hasLocalNodes: true });
  const isHeld = savesHold(cluster, featureLevel);
  if (rise !== null && !isHeld) steps.warn(asTyped(rise, world.env));
  const outdated = cluster.nodes.filter(({ id }) => ids.includes(id));
  const hosts = outdated.map((node) => new LocalHost(node, options, true));
  const { interrupted } = world;
  const results = await rollLocally(hosts, { ...options, goal: "upgraded", interrupted });
  if (interrupted.aborted) {
    // Without them, the next command would also lack a hold on the feature level.
    const again = options.change?.isReverted
      ? "; give the new settings again, as they were undone"
      : "";
    throw new Interrupted(`to continue: nl up --upgrade${again}`);
  }
  const [error] = results.flatMap((result) => result.error ?? []);
  if (error !== undefined) throw new NlFailure(error);
  if (ids.length > 0) steps.line(`  ✓ upgraded ${results.map(({ node }) => node).join(" ")}`);
  const status = await withLocalClient(options, (client) => client.getStatus());
  return status.ok ? { ...before, leaderId: status.value.leaderId } : before;
}

/** The age of Bun's file says nothing about the source that it runs, so that is neither older nor newer. */
const modifiedAt = (pid: number): number =>
  sourceOf(pid) === null ? (tryStat(runningExecutable(pid))?.mtimeMs ?? 0) : Number.NaN;
