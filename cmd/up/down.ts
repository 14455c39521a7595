import { SHUTDOWN_MILLIS_MAX } from "../../engine/model/node/shutdown.ts";
import { type Args, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { createWaitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { asTyped, programName } from "../cli/program-name.ts";
import { EXIT_FAILED } from "../cli/report-error.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { noteStoppedLines } from "../crontab/note-stopped-lines.ts";
import { type LocalCluster, readClusterFile } from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { rejectClusterElsewhere } from "../data-root/other-machine.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { joinedNodes } from "../nodes/machine-nodes.ts";
import { nodeCommand } from "../nodes/select-node.ts";
import { findLocalNode } from "./local-node.ts";
import { reportOtherNodes } from "./other-nodes.ts";
import { type Stopped, stopCluster } from "./stop-cluster.ts";

const FLAGS = {
  now: switchFlag("Stop running jobs immediately, without a grace period"),
};

type DownArgs = Args<typeof FLAGS>;

export const down = command({
  name: "down",
  summary: "Stop the local cluster and keep its data for the next nl up",
  operation: "local",
  examples: ["nl down", "nl down n2", "nl down --now"],
  args: FLAGS,
  positionals: { name: "NODE", min: 0, max: 1 },
  run: runDown,
});

async function runDown(args: DownArgs, world: World): Promise<number> {
  const root = dataRoot(args.data, world.env);
  const [name] = args.positionals;
  const read = readClusterFile(root);
  // Stop the processes even if the file is unreadable: they can be found without it.
  const cluster = read.ok ? read.value : null;
  const only = name === undefined ? undefined : nodeId(cluster, name);
  const stopping = withRootLock(root, world, async () => {
    if (cluster !== null) await reportOtherNodes({ root, cluster, only, report: world.err });
    return stopCluster(root, {
      graceMillis: args.now ? 0 : SHUTDOWN_MILLIS_MAX,
      report: world.err,
      ...(only === undefined ? {} : { only: [only] }),
    });
  });
  const stopped = await createWaitLimit(world.interrupted).within(stopping);
  // The task hosts are signalled last, so they may not have been yet.
  if (stopped === null)
    throw new Interrupted("jobs may still be running; to stop them, repeat the command");
  if (!read.ok && stopped.nodes.length === 0) throw new NlFailure(read.error);
  if (stopped.nodes.length === 0) rejectClusterElsewhere(root);
  reportStopped(stopped, cluster, world);
  if (only === undefined || cluster?.nodes.length === 1) {
    noteStoppedLines(root, "while the cluster is down", world);
  }
  if (only === undefined) reportJoinedNodes({ args, world });
  return stopped.stuck.length === 0 ? 0 : EXIT_FAILED;
}

function reportJoinedNodes(context: CommandContext<DownArgs>): void {
  const { world } = context;
  for (const { nodeId, directory } of joinedNodes(context).filter(({ isRunning }) => isRunning)) {
    const stop = asTyped(nodeCommand("stop", directory, context), world.env);
    world.err(`! ${nodeId} is still running on this machine; to stop it: ${stop}\n`);
  }
}

function nodeId(cluster: LocalCluster | null, name: string): string {
  if (cluster !== null) return findLocalNode(cluster, name).id;
  throw nlFailure(
    "not_found",
    `no node "${name}"`,
    "there is no local cluster; for any other node: nl node stop",
  );
}

function reportStopped(
  { nodes, stuck }: Stopped,
  cluster: LocalCluster | null,
  world: World,
): void {
  const resumes = `data is kept, ${programName(world.env)} up resumes`;
  if (nodes.length > 0) world.err(`stopped ${nodes.join(" ")}; ${resumes}\n`);
  else if (cluster === null) world.err("no local cluster: nothing to stop\n");
  else world.err(`nothing was running; ${resumes}\n`);
  for (const id of stuck) world.err(`error: a process of ${id} did not exit\n`);
}
