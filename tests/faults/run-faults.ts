import type { Lab } from "../cluster/harness/lab.ts";
import { until } from "../cluster/harness/until.ts";
import { seeded } from "../support/seeded.ts";
import { countCoverage } from "./checker/count-coverage.ts";
import { Timeline } from "./checker/timeline.ts";
import { emptyStores } from "./empty-stores.ts";
import { readHistory } from "./history.ts";
import { drainAndUndrain, injectFaults } from "./inject-faults.ts";
import { SERVERS } from "./node-names.ts";
import { planFaults } from "./plan-faults.ts";
import { persist } from "./recording-client.ts";
import { RECOVERY_MILLIS, TestCluster } from "./test-cluster.ts";
import { untilNone, Workload } from "./workload.ts";

export type FaultRun = {
  readonly kind: "faults";
  readonly seed: number;
  readonly seconds: number;
  readonly program: string;
  readonly oldProgram: string;
};

/** The long jobs run until the faults have ended. */
const ENDLESS_BEATS = 1_000_000;
const READERS = 4;

/** Runs the workload under the faults of a seed, and then until it has exercised enough. */
export async function runFaults(lab: Lab, run: FaultRun): Promise<void> {
  const { seed, program } = run;
  const plan = planFaults(seed, run.seconds * 1_000);
  const firstProgram = plan.upgrade.length > 0 ? run.oldProgram : program;
  const cluster = await TestCluster.start(lab, { program, firstProgram, flags: [] });
  const draw = seeded(~seed);
  const workload = new Workload(cluster, {
    draw,
    doomed: plan.doomed,
    longBeats: ENDLESS_BEATS,
    slowness: 1,
  });

  await workload.start();
  await injectFaults(cluster, plan.upgrade, draw);
  await workload.startTriggers();
  await Promise.all(plan.lanes.map((steps) => injectFaults(cluster, steps, draw)));
  await cluster.untilAlive();
  await drainAndUndrain(cluster, plan.drained);
  cluster.releaseTasks();
  await untilNone("the run has exercised enough", () => findShortfalls(cluster, workload));
  await workload.finish();
  await readEveryJob(cluster, workload);
  await readCompletedJobs(cluster, workload);
  await recordStates(cluster);
  await emptyStores(cluster);

  const coverage = countCoverage(readHistory(cluster.history.path));
  console.log(`  ${coverage.map(({ name, count }) => `${name}: ${count}`).join(", ")}`);
}

/** Describes what the run has exercised too little so far. */
async function findShortfalls(
  cluster: TestCluster,
  workload: Workload,
): Promise<readonly string[]> {
  const shortfalls = countCoverage(readHistory(cluster.history.path))
    .filter(({ count, least }) => count < least)
    .map(({ name, count, least }) => `too few ${name}: ${count} instead of ${least}`);
  // Only a read reveals that an old job has been trimmed.
  if (shortfalls.length > 0) await readEveryJob(cluster, workload);
  return shortfalls;
}

/** Includes the jobs that no client has followed, such as elements and scheduled runs. */
async function readEveryJob({ history }: TestCluster, { client }: Workload): Promise<void> {
  const ids = readHistory(history.path).flatMap((event) => {
    if (event.kind === "start") return [event.job];
    return event.kind === "call" && event.operation.name === "read" ? [event.operation.job] : [];
  });
  for (const id of new Set(ids)) await persist(() => client.read(id));
}

/** Reads the output and the file of every job that has completed and still exists. */
async function readCompletedJobs({ history }: TestCluster, { client }: Workload): Promise<void> {
  const timeline = new Timeline(readHistory(history.path));
  const lastReads = new Map(timeline.calls("read").map((call) => [call.operation.job, call.reply]));
  const jobs = timeline.tasksByJob.entries().filter(([id]) => {
    const reply = lastReads.get(id);
    return reply?.outcome === "ok" && reply.job?.state === "completed";
  });
  const read = async (): Promise<void> => {
    for (const [id, tasks] of jobs) {
      await client.readOutput(id);
      if (tasks.some(({ end }) => end?.hash)) await client.readFile(id);
    }
  };
  await Promise.all(Array.from({ length: READERS }, read));
}

async function recordStates(cluster: TestCluster): Promise<void> {
  const atOneIndex = async () => {
    const all = await Promise.all(SERVERS.map((server) => cluster.status(server)));
    return (
      all.every(({ ready, appliedIndex }) => ready && appliedIndex === all[0]?.appliedIndex) && all
    );
  };
  for (const status of await until("the servers are at one index", atOneIndex, RECOVERY_MILLIS)) {
    const { nodeId: node, appliedIndex: index, stateHash: hash } = status;
    cluster.history.record({ kind: "state", node, index, hash });
  }
}
