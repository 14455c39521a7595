import { basename, dirname } from "node:path";
import { SHUTDOWN_MILLIS_MAX } from "../../engine/model/node/shutdown.ts";
import { type Args, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { createWaitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { readClusterFile } from "../data-root/cluster-file.ts";
import { rejectNodeElsewhere } from "../data-root/other-machine.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { reportOtherNodes } from "../up/other-nodes.ts";
import { stopCluster } from "../up/stop-cluster.ts";
import { controlUnit, installedUnit, isUnitActive } from "./installed-unit.ts";
import { NODE_DIR_ARG } from "./machine-nodes.ts";
import { startHint } from "./node-setup.ts";
import { NODE_POSITIONAL, requireOwner, type SelectedNode, selectNode } from "./select-node.ts";

const FLAGS = {
  dir: NODE_DIR_ARG,
  now: switchFlag("Stop running jobs immediately, without a grace period"),
};

type NodeStopArgs = Args<typeof FLAGS>;

export const nodeStop = command({
  name: "stop",
  summary: "Stop a node on this machine, with its jobs, and keep its data",
  operation: "local",
  examples: ["nl node stop", "nl node stop n2 --now", "nl node stop --dir /var/lib/nl/n1"],
  args: FLAGS,
  positionals: NODE_POSITIONAL,
  async run(args, world) {
    const context = { args, world };
    const node = selectNode(context);
    const { directory, nodeId, isJoined } = node;
    rejectNodeElsewhere(directory);
    if (isJoined && process.getuid?.() !== 0) requireOwner(directory);
    const locked = isJoined ? directory : dirname(directory);
    const stopping = withRootLock(locked, world, () => stop(node, context));
    const wasRunning = await createWaitLimit(world.interrupted).within(stopping);
    if (wasRunning === null) throw new Interrupted("to stop immediately, repeat this with --now");
    const outcome = wasRunning ? `stopped ${nodeId}` : `${nodeId} was not running`;
    world.err(`${outcome}; to start it: ${asTyped(startHint(directory, context), world.env)}\n`);
  },
});

/** Returns whether anything was running. */
async function stop(
  { directory, nodeId }: SelectedNode,
  { args, world }: CommandContext<NodeStopArgs>,
): Promise<boolean> {
  const [root, name, report] = [dirname(directory), basename(directory), world.err];
  const cluster = readClusterFile(root);
  if (cluster.ok && cluster.value !== null) {
    await reportOtherNodes({ root, cluster: cluster.value, only: name, report });
  }
  // systemd would restart an agent that had to be killed.
  const unit = installedUnit(directory, world.env);
  const isActive = unit !== null && isUnitActive(unit, world.env);
  if (isActive) controlUnit(unit, "stop", world.env);
  const graceMillis = args.now ? 0 : SHUTDOWN_MILLIS_MAX;
  const { nodes, stuck } = await stopCluster(root, { graceMillis, report, only: [name] });
  if (stuck.length === 0) return isActive || nodes.length > 0;
  throw nlFailure("refused", `a process of ${nodeId} did not exit`, "check that its disk responds");
}
