import type { ClusterStatus } from "../../engine/client/client.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { wholeJobs } from "../../engine/ui/view/job-counts.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import type { LocalNode } from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";
import { Steps } from "../print/steps.ts";
import { installedService } from "./at-boot/boot-state.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { type BringUp, bringUp, type Up } from "./bring-up.ts";
import { awaitExitingAgent } from "./exiting-agent.ts";
import { LocalHost, stopLocalAgent } from "./local-host.ts";
import { otherBuilds } from "./other-builds.ts";
import { rollLocally, withLocalClient } from "./roll-locally.ts";
import type { SettingsChange } from "./settings-change.ts";
import { printNodes } from "./start-report.ts";
import { upgradeNodes } from "./upgrade-nodes.ts";

type Applying = Omit<BringUp, "cluster"> & { readonly change: SettingsChange };

const REVERTED = "the previous settings are back; correct the new ones and repeat the command";

/**
 * Starts the stopped nodes, and restarts the agents that lack the saved settings. Tasks keep
 * running. If an agent does not work with new settings, all of them get the previous ones again.
 */
export async function applySettings(applying: Applying, isUpgrade: boolean): Promise<Up> {
  const { change } = applying;
  let wanted = change.pending;
  let up: Up;
  try {
    up = await startStopped(applying);
    if (isUpgrade) {
      up = await upgradeNodes(optionsOf(applying), up);
      // The upgrade has reported its own restarts.
      wanted = change.pending;
    }
    await restartRunning(applying);
  } catch (error) {
    if (!(error instanceof NlFailure) || !change.isReverted) throw error;
    await finishRevert(applying).catch((cause: unknown) => {
      applying.steps.warn(error.message);
      throw cause;
    });
    throw new NlFailure({ ...error.error, hint: REVERTED });
  }
  const restarted = wanted.filter((id) => !change.pending.includes(id));
  return restarted.length === 0 ? up : reportRestarted(optionsOf(applying), restarted, up);
}

async function finishRevert(applying: Applying): Promise<void> {
  const { root, change } = applying;
  if (change.pending.some((id) => agentPid(root, id) === null)) await startStopped(applying);
  await restartRunning(applying);
}

const optionsOf = (applying: Applying): BringUp => ({
  ...applying,
  cluster: applying.change.cluster,
});

async function startStopped(applying: Applying): Promise<Up> {
  const { root, change, steps, world } = applying;
  // The agent that an interrupted command was restarting may still be exiting.
  const current = change.cluster.restart?.current;
  if (current !== undefined) await stopLocalAgent(root, current, steps);
  for (const { id } of change.cluster.nodes) await awaitExitingAgent(root, id, steps);
  const stopped = change.pending.filter((id) => agentPid(root, id) === null);
  if (stopped.length === 0) return bringUp(optionsOf(applying));
  try {
    // An interrupt would leave the jobs of these nodes without an agent.
    const patient = { ...world, interrupted: new AbortController().signal };
    const up = await bringUp({ ...optionsOf(applying), world: patient });
    const failed = stopped.filter((id) => up.missing.includes(id));
    if (failed.length > 0 && change.cluster.restart?.previous !== undefined) {
      throw nlFailure("refused", `${failed.join(" ")} did not start`);
    }
    for (const id of stopped) change.finish(id);
    return up;
  } catch (error) {
    if (!(error instanceof NlFailure) || change.cluster.restart?.previous === undefined)
      throw error;
    change.revert();
    // The quorum that this error may describe is about to return.
    steps.warn(error.message);
    throw nlFailure("refused", "the nodes did not start with the new settings");
  }
}

async function restartRunning(applying: Applying): Promise<void> {
  const { change, world } = applying;
  const options = optionsOf(applying);
  const nodes = change.pending.length === 0 ? [] : restartable(options, change);
  if (nodes.length === 0) return;
  // One line for each node is enough, and an error says why a node failed.
  const steps = new Steps({ ...world, err: () => undefined });
  const hosts = nodes.map((node) => new LocalHost(node, { ...options, steps }, false));
  // An interrupt waits for the node whose turn it is, because it would count as a failure.
  const between = new AbortController();
  const onTurnEnd = (): void => {
    if (world.interrupted.aborted) between.abort();
  };
  onTurnEnd();
  const rolling = { goal: "restarted", interrupted: between.signal, onTurnEnd } as const;
  const results = await rollLocally(hosts, { ...options, ...rolling });
  const [error] = results.flatMap((result) => result.error ?? []);
  if (error === undefined) return;
  if (!between.signal.aborted || change.isReverted) throw new NlFailure(error);
  throw new Interrupted("to apply the settings to the other nodes: nl up");
}

/** An agent of another build is left alone, because its restart would be an upgrade. */
function restartable(options: BringUp, change: SettingsChange): readonly LocalNode[] {
  const { root, cluster, steps, world } = options;
  for (const id of change.pending) {
    const path = installedService(new NodeUnits(root, world.env), id);
    if (path === null) continue;
    steps.warn(`${id} takes its settings from the service ${path}, not from nl up`);
    change.finish(id);
  }
  const others = otherBuilds(options).map(({ id }) => id);
  return cluster.nodes.filter(({ id }) => change.pending.includes(id) && !others.includes(id));
}

/** New settings may have changed the leader, the addresses and the warnings. */
async function reportRestarted(options: BringUp, ids: readonly string[], up: Up): Promise<Up> {
  const { root, cluster, steps } = options;
  const statuses: ClusterStatus[] = [];
  for (const node of cluster.nodes.filter(({ id }) => ids.includes(id))) {
    const one = { root, cluster: { ...cluster, nodes: [node] } };
    const status = await withLocalClient(one, (client) => client.getStatus());
    if (status.ok) statuses.push(status.value);
  }
  const [first] = statuses;
  const running = (first && wholeJobs(first)?.running) ?? 0;
  const jobs = `; ${counted(running, "job")} ${running === 1 ? "keeps" : "keep"} running`;
  steps.line(`  ✓ restarted ${ids.join(" ")}${running === 0 ? "" : jobs}`);
  const unreported = statuses.filter(({ nodeId }) => !up.started.includes(nodeId));
  if (unreported.length > 0) {
    const listed = await withLocalClient(options, (client) => client.listNodes());
    const node = listed.ok ? listed.value.nodes.find(({ id }) => ids.includes(id)) : undefined;
    printNodes(unreported, node?.drivers ?? [], options);
  }
  const { leaderId, webAddress } = first ?? up;
  return { ...up, leaderId, webAddress };
}
