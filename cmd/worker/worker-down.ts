import type { Client } from "../../engine/client/client.ts";
import { SHUTDOWN_MILLIS_MAX } from "../../engine/model/node/shutdown.ts";
import { type Args, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { createWaitLimit } from "../cli/input/wait-timeout.ts";
import { ignoringClosedPipe } from "../cli/interrupted.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { HostNode } from "../cluster/add/host-node.ts";
import { awaitLeave, startLeave } from "../cluster/cluster-leave.ts";
import { withClient } from "../connection/with-client.ts";
import { noteStoppedLines } from "../crontab/note-stopped-lines.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { findLocalWorker, type LocalWorker } from "./local-worker.ts";
import { findMember } from "./plan-worker.ts";
import { WORKER_DIR_ARG, workerCommand, workerDirectory } from "./worker-directory.ts";

const STOPPED_JOBS =
  "a stopped job can stay listed as running until your worker returns; to end it now: nl cancel JOB";

const FLAGS = {
  dir: WORKER_DIR_ARG,
  remove: switchFlag("Also remove the worker from the cluster"),
};

type WorkerDownArgs = Args<typeof FLAGS>;

export const workerDown = command({
  name: "down",
  summary: "Stop your worker on this machine with its jobs, and no longer start it at boot",
  operation: { "--remove": "Cluster.RemoveMember" },
  examples: ["nl worker down", "nl worker down --remove"],
  args: FLAGS,
  async run(args, baseWorld) {
    const world = ignoringClosedPipe(baseWorld);
    const context = { args, world };
    const host = HostNode.personal({ dir: workerDirectory(context) }, world);
    await withRootLock(host.directory, world, () => takeDown(host, context));
  },
});

async function takeDown(host: HostNode, context: CommandContext<WorkerDownArgs>): Promise<void> {
  const { args, world } = context;
  const { directory } = host;
  const local = findLocalWorker(host);
  if (local === null) {
    // The service of a deleted directory would remain otherwise.
    await host.stop({ graceMillis: 0 });
    const hint = "if nl worker up was given --dir, give it here too; to list workers: nl node ls";
    throw nlFailure("not_found", `${directory} contains no worker`, hint);
  }
  if (!args.remove) {
    await stop(host, local, context);
    world.err(`to start it: ${asTyped(workerCommand("up", directory, world.env), world.env)}\n`);
    return;
  }
  try {
    // It leaves first, so that the servers can copy the results that only it has.
    await withClient(context, (client) => leave(client, local, context));
  } catch (cause) {
    if (!(cause instanceof NlFailure)) throw cause;
    const message = `cannot remove ${local.nodeId}: ${cause.error.message}`;
    throw new NlFailure({ ...cause.error, message });
  } finally {
    // Withdrawing her consent must not depend on the cluster.
    await stop(host, local, context);
  }
  world.err(`kept the data directory ${directory}; delete it when you no longer need it\n`);
}

async function stop(host: HostNode, local: LocalWorker, { world }: CommandContext): Promise<void> {
  const note = asTyped(STOPPED_JOBS, world.env);
  const report = (jobs: string): void => world.err(`${jobs}${note}\n`);
  await host.stop({ graceMillis: SHUTDOWN_MILLIS_MAX, report });
  const outcome = local.isRunning ? `stopped ${local.nodeId}` : `${local.nodeId} was not running`;
  world.err(`${outcome}; it does not start at boot\n`);
  noteStoppedLines(host.directory, "without your worker", world);
}

async function leave(
  client: Client,
  local: LocalWorker,
  context: CommandContext<WorkerDownArgs>,
): Promise<void> {
  if (orFail(await client.getStatus()).clusterId !== local.clusterId) {
    const hint = "run the command against that cluster: nl context use NAME";
    throw nlFailure("wrong_state", `it belongs to another cluster (${local.clusterId})`, hint);
  }
  if (findMember(orFail(await client.listMembers()).members, local) === undefined) return;
  const limit = createWaitLimit(context.world.interrupted);
  const leaving = { ...context, client, nodeId: local.nodeId, limit };
  await startLeave(leaving, 1);
  await awaitLeave(leaving, { reportsVoters: false });
}
