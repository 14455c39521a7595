import { type HollowCluster, until } from "./hollow-cluster.ts";
import type { Figure, Scenario } from "./scenario.ts";
import { ENDLESS_MILLIS, SHORT_MILLIS, SLOTS } from "./worker-fleet.ts";

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 100_000);

/** One server with few workers. */
export const MANY_JOBS: Scenario = {
  servers: 1,
  workers: 20,
  parts: { restart: measureRestart },
};

async function measureRestart(cluster: HollowCluster, workers: number): Promise<readonly Figure[]> {
  const { fleet } = cluster;
  await fleet.growTo(workers);
  fleet.taskMillis = () => ENDLESS_MILLIS;
  const submitMillis = await cluster.cpuMillisOf(() => cluster.submit(JOBS));
  const waitingMegabytes = cluster.residentMegabytes;
  const runMillis = await cluster.cpuMillisOf(() => {
    fleet.taskMillis = () => SHORT_MILLIS;
    fleet.endOldest(Number.POSITIVE_INFINITY);
    return cluster.untilIdle();
  });
  const figures: Figure[] = [
    { name: `resident with ${JOBS} waiting jobs, MB`, value: waitingMegabytes },
    { name: "CPU per short job, ms", value: (submitMillis + runMillis) / JOBS },
    { name: "resident when they have finished, MB", value: cluster.residentMegabytes },
  ];
  fleet.taskMillis = () => ENDLESS_MILLIS;
  await cluster.submit(SLOTS * workers);
  await until(() => fleet.endlessCount === SLOTS * workers);
  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    await cluster.untilRenewed();
    fleet.takeLeaseAges();
    await cluster.restartFirst(signal);
    const { expired, oldestMillis } = fleet.takeLeaseAges();
    figures.push(
      { name: `CPU after ${signal}, s`, value: cluster.cpuMillis / 1000, ratioAtMost: 0.6 },
      { name: `oldest lease after ${signal}, s`, value: oldestMillis / 1000 },
      { name: `expired leases after ${signal}`, value: expired, atMost: 0 },
    );
  }
  return figures;
}
