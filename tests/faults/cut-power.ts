import { dirname } from "node:path";
import { send } from "../cluster/harness/processes.ts";
import { until } from "../cluster/harness/until.ts";
import { Timeline } from "./checker/timeline.ts";
import { readHistory } from "./history.ts";
import { RecordingClient } from "./recording-client.ts";
import { FILE_BYTES, finishJob, single } from "./scenarios.ts";
import { createTaskSpec } from "./task-spec.ts";
import { RECOVERY_MILLIS, type TestCluster } from "./test-cluster.ts";
import type { TestNode } from "./test-node.ts";

/** Long enough to freeze the agent while all tasks still run. */
const BEATS = 4;
/** For the tasks to end, and for their host to record that. */
const EXIT_MILLIS = BEATS * 500 + 1_000;
const HISTORY_POLL_MILLIS = 250;
/** The sizes of the artifact: none, one that fits into the journal, and one that is synced. */
const FILE_SIZES = [undefined, 1_000, FILE_BYTES];

/** Returns the function that boots the node again. */
export async function cutPower(node: TestNode): Promise<() => void> {
  const pids = node.processes();
  const stopped = node.stop("SIGKILL");
  for (const pid of pids) send(pid, "SIGKILL");
  await stopped;
  // A task host that the agent was just starting would keep the old file system.
  for (const pid of node.processes()) send(pid, "SIGKILL");
  node.device.cutPower();
  return () => node.start();
}

/**
 * Cuts the power at the worst time, which chance rarely finds: the task host has recorded that some
 * tasks succeeded, and the agent has stored nothing of them.
 */
export async function cutPowerAfterExit(
  cluster: TestCluster,
  node: TestNode,
): Promise<() => Promise<void>> {
  const { history } = cluster;
  const client = new RecordingClient(cluster.api, history);
  const taskSpec = createTaskSpec(dirname(history.path));
  const submit = async (fileBytes: number | undefined) => {
    const request = `power-${fileBytes ?? 0}`;
    const orders = { request, beats: BEATS, ...(fileBytes && { fileBytes }) };
    const spec = taskSpec(orders, { prefer: { node: node.name } });
    const id = await until(
      `${request} is accepted`,
      () => client.submitJob(single(request), spec),
      RECOVERY_MILLIS,
    );
    return { request, id, fileBytes };
  };
  await cluster.untilAlive([node.name]);
  const jobs = await Promise.all(FILE_SIZES.map(submit));
  const haveStarted = async (): Promise<boolean> => {
    await Bun.sleep(HISTORY_POLL_MILLIS);
    const { tasksByJob } = new Timeline(readHistory(history.path));
    return jobs.every(({ id }) => tasksByJob.has(id));
  };
  await until("the tasks have started", haveStarted, RECOVERY_MILLIS);
  for (const pid of node.agents()) send(pid, "SIGSTOP");
  await Bun.sleep(EXIT_MILLIS);
  const boot = await cutPower(node);
  return async () => {
    boot();
    for (const { request, id, fileBytes } of jobs) {
      if ((await finishJob(client, request, id)) && fileBytes) await client.readFile(id);
    }
  };
}
