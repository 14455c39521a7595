import { EXECUTOR_DEFAULTS } from "../../../engine/executor/settings.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import { type HollowCluster, until } from "./hollow-cluster.ts";
import type { Figure, Scenario } from "./scenario.ts";
import { ENDLESS_MILLIS, SHORT_MILLIS, SLOTS } from "./worker-fleet.ts";

/** The server compiles its hot code, and the polls of the workers spread out. */
const WARM_UP_MILLIS = 10_000;
const IDLE_MILLIS = 14_000;
/** A lease is two polls old when it is renewed, so one unanswered heartbeat makes it three. */
const LEASE_AGE_SECONDS_MAX = (3 * EXECUTOR_DEFAULTS.heartbeatMillis) / 1000;
const LONG_JOBS = 400;
const LONG_JOBS_PER_SECOND = 40;
const GIBIBYTE = 2 ** 30;

/** One server with many workers. */
export const MANY_WORKERS: Scenario = {
  servers: 1,
  workers: 1_000,
  parts: {
    idle: measureIdle,
    memory: (cluster, workers) => measureLongJobs(cluster, workers, [3]),
    mixed: (cluster, workers) => measureLongJobs(cluster, workers, [1, 2, 3, 6]),
    reconnect: measureReconnect,
  },
};

async function measureIdle(cluster: HollowCluster, workers: number): Promise<readonly Figure[]> {
  const { fleet } = cluster;
  const startMillis = await cluster.cpuMillisOf(() => fleet.growTo(workers));
  await Bun.sleep(WARM_UP_MILLIS);
  fleet.takeLeaseAges();
  const before = { calls: fleet.callCount, atMillis: performance.now() };
  const cpuMillis = await cluster.cpuMillisOf(() => Bun.sleep(IDLE_MILLIS));
  const elapsedMillis = performance.now() - before.atMillis;
  const calls = fleet.callCount - before.calls;
  const { oldestMillis } = fleet.takeLeaseAges();
  return [
    { name: "CPU while the workers start, s", value: startMillis / 1000 },
    { name: "% of a core", value: (100 * cpuMillis) / elapsedMillis, ratioAtMost: 0.6 },
    { name: "heartbeats answered per second", value: (1000 * calls) / elapsedMillis },
    { name: "oldest lease, s", value: oldestMillis / 1000, atMost: LEASE_AGE_SECONDS_MAX },
    { name: "resident, MB", value: cluster.residentMegabytes },
  ];
}

/** Memory, not slots, limits these jobs. They end one by one, so each costs a plan. */
async function measureLongJobs(
  cluster: HollowCluster,
  workers: number,
  gibibytes: readonly number[],
): Promise<readonly Figure[]> {
  const { fleet } = cluster;
  await fleet.growTo(workers);
  fleet.taskMillis = () => ENDLESS_MILLIS;
  await cluster.submit(SLOTS * workers + 2 * LONG_JOBS, (at) => {
    const memoryBytes = (gibibytes[at % gibibytes.length] ?? 0) * GIBIBYTE;
    return { resources: { ...SPEC_DEFAULTS.resources, memoryBytes } };
  });
  await untilFull(cluster);
  const cpuMillis = await cluster.cpuMillisOf(async () => {
    for (let ended = 0; ended < LONG_JOBS; ended++) {
      await Bun.sleep(1000 / LONG_JOBS_PER_SECOND);
      fleet.endOldest(1);
    }
  });
  fleet.taskMillis = () => SHORT_MILLIS;
  fleet.endOldest(Number.POSITIVE_INFINITY);
  await cluster.untilIdle();
  return [{ name: "CPU per job, with the idle cost, ms", value: cpuMillis / LONG_JOBS }];
}

/** Until no further task has started for a heartbeat interval. */
function untilFull({ fleet }: HollowCluster): Promise<void> {
  let known = 0;
  return until(() => {
    const isSame = known > 0 && known === fleet.endlessCount;
    known = fleet.endlessCount;
    return isSame;
  }, EXECUTOR_DEFAULTS.heartbeatMillis);
}

async function measureReconnect(
  cluster: HollowCluster,
  workers: number,
): Promise<readonly Figure[]> {
  await cluster.fleet.growTo(workers);
  await cluster.untilRenewed();
  cluster.fleet.takeLeaseAges();
  const killedAtMillis = performance.now();
  await cluster.restartFirst("SIGKILL");
  return [
    { name: "CPU until every worker has a lease, s", value: cluster.cpuMillis / 1000 },
    { name: "time until then, s", value: (performance.now() - killedAtMillis) / 1000 },
    { name: "expired leases", value: cluster.fleet.takeLeaseAges().expired },
  ];
}
