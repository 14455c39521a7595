import { join } from "node:path";
import { clientDirectory } from "../../../cmd/data-root/cluster-file.ts";
import type { Client } from "../../../engine/client/client.ts";
import { CERTIFICATE_FILES } from "../../../engine/security/certificates/certificate-files.ts";
import { processCpuMillis } from "../lab/cpu-meter.ts";
import { FailoverCluster, nodeId } from "../lab/failover-cluster.ts";
import type { Lab } from "../lab/lab.ts";
import { benchSpec, freshId } from "../lab/payload.ts";
import { need, pollUntil } from "../lab/running-cluster.ts";
import { median, millis, rate, ratio, table } from "../lab/statistics.ts";
import { requireTargets, type TargetResult } from "../lab/targets.ts";
import { nlCommand, run } from "../lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "../options.ts";
import { planJoins, WorkerFleet } from "./worker-fleet.ts";

const SIZES = [3, 50, 200];
const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 10_000);
const WAIT_LIMIT = { processes: [], millis: 120_000 };
const JOBS_MILLIS_MAX = 600_000;
const LIST_RUNS = 5;
/** Workers call the first server until it fails, so as the leader it gets their calls directly. */
const LEADER = 0;

const CPU_RATIO_MAX = 1.5;
const LIST_MILLIS_MAX = 1_000;

type Running = {
  readonly lab: Lab;
  readonly options: BenchOptions;
  readonly cluster: FailoverCluster;
  readonly client: Client;
  readonly fleet: WorkerFleet;
};

type Round = {
  readonly perSecond: number;
  readonly cpuPerJob: number;
  readonly callsPerJob: number;
};
type LeaseAges = ReturnType<WorkerFleet["takeLeaseAges"]>;
type Measured = {
  readonly workers: number;
  readonly rounds: readonly Round[];
  /** The slowest run of `nl node ls`. */
  readonly listMillis: number;
  readonly changes: readonly LeaseAges[];
};

/** Three real servers with more and more workers, whose tasks start no process. */
export async function benchNodes(lab: Lab, options: BenchOptions): Promise<void> {
  const sizes = options.workers.length > 0 ? options.workers : SIZES;
  const results: Measured[] = [];
  for (const workers of sizes.toSorted((a, b) => a - b)) {
    const measured = await measureSize(lab, options, workers);
    console.error(`  ${resultRow(measured).join("  ")}`);
    results.push(measured);
  }
  const head = [
    "workers",
    "jobs/s",
    "leader's CPU per job",
    "calls per job",
    "node ls",
    "oldest lease",
    "expired",
  ];
  console.log(`Arrays of ${JOBS} elements; medians of ${options.rounds} rounds; times in ms`);
  console.log(table([head, ...results.map(resultRow)]));
  requireTargets(checkTargets(results));
}

async function measureSize(lab: Lab, options: BenchOptions, workers: number): Promise<Measured> {
  const cluster = await FailoverCluster.start(lab, `nodes-${workers}`, options);
  const client = cluster.client();
  const fleet = await WorkerFleet.start(cluster.root, await planJoins(client, workers));
  const running = { lab, options, cluster, client, fleet };
  try {
    await untilRenewed(running);
    await transferTo(running, LEADER);
    await runArray(running);
    const rounds: Round[] = [];
    while (rounds.length < options.rounds) rounds.push(await measureRound(running));
    if (fleet.startCounts.includes(0)) throw new Error("a worker got no job");
    const listMillis = await underLoad(running, () => timeNodeList(running, workers));
    const changes: LeaseAges[] = [];
    for (const [name, change] of LEADER_CHANGES) {
      if (isSelected(options, name)) changes.push(await measureChange(running, change));
    }
    return { workers, rounds, listMillis, changes };
  } finally {
    await fleet.stop();
    client.close();
    await cluster.stop();
  }
}

async function measureRound(running: Running): Promise<Round> {
  const { cluster, fleet } = running;
  const pid = cluster.pidOf(LEADER);
  const { term } = await cluster.status(LEADER);
  const before = { cpuMillis: processCpuMillis(pid), atMillis: performance.now() };
  const calls = fleet.callCount;
  await runArray(running);
  const perSecond = (JOBS * 1000) / (performance.now() - before.atMillis);
  const cpuPerJob = (processCpuMillis(pid) - before.cpuMillis) / JOBS;
  const callsPerJob = (fleet.callCount - calls) / JOBS;
  const after = await cluster.status(LEADER);
  if (after.term !== term || after.leaderId !== nodeId(LEADER)) {
    throw new Error("the leader changed during a round");
  }
  return { perSecond, cpuPerJob, callsPerJob };
}

/** Fails unless each element is started once, and completes. */
async function runArray({ client, fleet }: Running): Promise<void> {
  const countStarts = (): number => fleet.startCounts.reduce((sum, count) => sum + count, 0);
  const before = countStarts();
  const jobId = freshId();
  const array = { count: JOBS, maxParallel: 0, items: [], only: [] };
  need(await client.submitJob({ jobId, spec: { ...benchSpec("nodes", ["true"]), array } }));
  const { state, detail } = need(await client.waitJob(jobId, AbortSignal.timeout(JOBS_MILLIS_MAX)));
  if (state !== "completed") throw new Error(`the array is ${state}: ${detail}`);
  const started = countStarts() - before;
  if (started !== JOBS) throw new Error(`${JOBS} elements started ${started} tasks`);
}

/** Runs arrays, one after another, until `work` has finished. */
async function underLoad<T>(running: Running, work: () => Promise<T>): Promise<T> {
  let isFinished = false;
  const load = async (): Promise<void> => {
    while (!isFinished) await runArray(running);
  };
  const finish = (): void => {
    isFinished = true;
  };
  const [, result] = await Promise.all([load(), work().finally(finish)]);
  return result;
}

async function timeNodeList({ cluster, options }: Running, workers: number): Promise<number> {
  const { ca, client } = CERTIFICATE_FILES;
  const path = (file: string): string => join(clientDirectory(cluster.root), file);
  const argv = nlCommand(
    options.binary,
    ...["node", "ls", "--addr", cluster.addresses.join(","), "--ca-cert", path(ca.certificate)],
    ...["--cert", path(client.certificate), "--key", path(client.key)],
  );
  const times: number[] = [];
  while (times.length < LIST_RUNS) {
    const { exitCode, output, millis: elapsed } = await run(argv);
    const isComplete = exitCode === 0 && output.match(/^w\d+ /gm)?.length === workers;
    if (!isComplete) throw new Error(`nl node ls does not list every worker:\n${output}`);
    times.push(elapsed);
  }
  return Math.max(...times);
}

type LeaderChange = (running: Running) => Promise<void>;

/** The transfer is there and back, so that the kill also breaks every worker's connection. */
const LEADER_CHANGES: ReadonlyMap<string, LeaderChange> = new Map<string, LeaderChange>([
  [
    "transfer",
    async (running) => {
      await transferTo(running, LEADER + 1);
      await untilRenewed(running);
      await transferTo(running, LEADER);
    },
  ],
  ["kill", async ({ cluster }) => cluster.kill(LEADER)],
]);

function measureChange(running: Running, change: LeaderChange): Promise<LeaseAges> {
  return underLoad(running, async () => {
    await untilRenewed(running);
    running.fleet.takeLeaseAges();
    await change(running);
    await untilRenewed(running);
    return running.fleet.takeLeaseAges();
  });
}

/** A transfer is given up if its target lags, as it may under load. */
async function transferTo({ lab, cluster, client }: Running, at: number): Promise<void> {
  await pollUntil(lab, WAIT_LIMIT, async () => {
    if ((await cluster.status(at)).leaderId === nodeId(at)) return true;
    await client.transferLeader(nodeId(at));
    return null;
  });
}

async function untilRenewed({ lab, fleet }: Running): Promise<void> {
  const areRenewed = fleet.awaitRenewals();
  await pollUntil(lab, WAIT_LIMIT, async () => areRenewed() || null);
}

const medianCpu = ({ rounds }: Measured): number => median(rounds.map((one) => one.cpuPerJob));

function resultRow(measured: Measured): readonly string[] {
  const { workers, rounds, listMillis, changes } = measured;
  return [
    `${workers}`,
    rate(median(rounds.map(({ perSecond }) => perSecond))),
    `${millis(medianCpu(measured))} (${rounds.map(({ cpuPerJob }) => millis(cpuPerJob)).join(", ")})`,
    median(rounds.map(({ callsPerJob }) => callsPerJob)).toFixed(2),
    rate(listMillis),
    changes.map(({ oldestMillis }) => rate(oldestMillis)).join(" / "),
    changes.map(({ expired }) => expired).join(" / "),
  ];
}

function checkTargets(results: readonly Measured[]): readonly TargetResult[] {
  const [smallest, largest] = [results[0], results.at(-1)];
  if (smallest === undefined || largest === undefined) return [];
  const growth = medianCpu(largest) / medianCpu(smallest);
  const listMillis = Math.max(...results.map((one) => one.listMillis));
  const changes = results.flatMap((one) => one.changes);
  const expired = changes.reduce((sum, one) => sum + one.expired, 0);
  return [
    {
      name: `CPU per job, ${largest.workers} workers / ${smallest.workers}`,
      value: ratio(growth),
      target: `≤ ${CPU_RATIO_MAX}`,
      holds: growth <= CPU_RATIO_MAX,
    },
    {
      name: `leases that expired in ${changes.length} leader changes`,
      value: `${expired}`,
      target: "0",
      holds: expired === 0,
    },
    {
      name: "slowest nl node ls under load, in ms",
      value: rate(listMillis),
      target: `≤ ${rate(LIST_MILLIS_MAX)}`,
      holds: listMillis <= LIST_MILLIS_MAX,
    },
  ];
}
