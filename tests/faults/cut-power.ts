import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { send } from "../cluster/harness/processes.ts";
import { until } from "../cluster/harness/until.ts";
import { Timeline } from "./checker/timeline.ts";
import { readHistory } from "./history.ts";
import { RecordingClient } from "./recording-client.ts";
import { FILE_BYTES, finishJob, single } from "./scenarios.ts";
import { createTaskSpec } from "./task-spec.ts";
import { RECOVERY_MILLIS, type TestCluster } from "./test-cluster.ts";
import type { TestNode } from "./test-node.ts";

/** The tasks run until this file exists. */
const GATE = "cut-power";
const ENDLESS_BEATS = 1_000_000;
/** An exit record is visible before its sync has ended. */
const SYNC_MILLIS = 300;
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
    const orders = { request, beats: ENDLESS_BEATS, until: GATE, ...(fileBytes && { fileBytes }) };
    const spec = taskSpec(orders, { require: { node: node.name } });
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
  writeFileSync(join(dirname(history.path), GATE), "");
  const haveExited = (): boolean => {
    const paths = new Bun.Glob("tasks*/tasks.journal").scanSync({ cwd: node.directory });
    const journals = [...paths].map((path) => readFileSync(join(node.directory, path))).join();
    return jobs.every(({ id }) => journals.includes(`"status":{"attemptId":"${id}.`));
  };
  await until("the task host has recorded the exits", haveExited, RECOVERY_MILLIS);
  await Bun.sleep(SYNC_MILLIS);
  const boot = await cutPower(node);
  return async () => {
    boot();
    for (const { request, id, fileBytes } of jobs) {
      if ((await finishJob(client, request, id)) && fileBytes) await client.readFile(id);
    }
  };
}
