import { FLOW_JOBS_MAX } from "../../../engine/model/job-spec.ts";
import { benchSpec, freshId } from "../lab/payload.ts";
import { need } from "../lab/running-cluster.ts";
import { median } from "../lab/statistics.ts";
import { type HollowCluster, until } from "./hollow-cluster.ts";
import type { Figure, Scenario } from "./scenario.ts";
import { ENDLESS_MILLIS, SHORT_MILLIS, SLOTS } from "./worker-fleet.ts";

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 100_000);
const SHORT_CHAIN = 25;
const CHAIN_ROUNDS = 3;

/** One server with few workers. */
export const MANY_JOBS: Scenario = {
  servers: 1,
  workers: 20,
  parts: { restart: measureRestart },
};

export const CHAINS: Scenario = { servers: 1, workers: 3, parts: { chain: measureChains } };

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

/** The first round only warms up. */
async function measureChains(cluster: HollowCluster, workers: number): Promise<readonly Figure[]> {
  await cluster.fleet.growTo(workers);
  const rounds: (readonly [number, number])[] = [];
  while (rounds.length <= CHAIN_ROUNDS) {
    const short = await stepMillis(cluster, SHORT_CHAIN);
    rounds.push([short, await stepMillis(cluster, FLOW_JOBS_MAX)]);
  }
  rounds.shift();
  return [
    { name: `CPU per step of ${SHORT_CHAIN}, ms`, value: median(rounds.map(([short]) => short)) },
    { name: `CPU per step of ${FLOW_JOBS_MAX}, ms`, value: median(rounds.map(([, long]) => long)) },
    {
      name: "their ratio",
      value: median(rounds.map(([short, long]) => long / short)),
      atMost: 1.3,
    },
  ];
}

/** Runs chains of this length, about as many steps as the longest has. */
async function stepMillis(cluster: HollowCluster, length: number): Promise<number> {
  const { client, fleet } = cluster;
  const jobs = Array.from({ length }, (_, at) => {
    const after = at === 0 ? [] : [{ job: `s${at - 1}`, when: "success" as const }];
    return { name: `s${at}`, spec: { ...benchSpec(`s${at}`, ["true"]), after } };
  });
  const count = Math.floor(FLOW_JOBS_MAX / length);
  const cpuMillis = await cluster.cpuMillisOf(async () => {
    for (let chain = 0; chain < count; chain++) {
      const started = fleet.startCounts.size + length;
      need(await client.submitFlow({ flowId: freshId(), name: "chain", jobs }));
      await until(() => fleet.startCounts.size === started);
    }
  });
  return cpuMillis / (count * length);
}
