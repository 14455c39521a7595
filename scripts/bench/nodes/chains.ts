import { FLOW_JOBS_MAX } from "../../../engine/model/job-spec.ts";
import { benchSpec, freshId } from "../lab/payload.ts";
import { need } from "../lab/running-cluster.ts";
import { median } from "../lab/statistics.ts";
import { type HollowCluster, until } from "./hollow-cluster.ts";
import type { Figure, Scenario } from "./scenario.ts";

const SHORT_CHAIN = 25;
const ROUNDS = 3;
/** Every chain ends with one such wait, so it must be short next to a step. */
const POLL_MILLIS = 5;

/** By server. */
type Round = { readonly short: readonly number[]; readonly long: readonly number[] };

export const CHAINS: Scenario = { servers: 3, workers: 3, parts: { chain: measureChains } };

/** The first round only warms up. A follower does little but apply, so it shows that cost best. */
async function measureChains(cluster: HollowCluster, workers: number): Promise<readonly Figure[]> {
  await cluster.fleet.growTo(workers);
  const rounds: Round[] = [];
  while (rounds.length <= ROUNDS) {
    const short = await stepMillis(cluster, SHORT_CHAIN);
    rounds.push({ short, long: await stepMillis(cluster, FLOW_JOBS_MAX) });
  }
  return ["leader", "follower"].flatMap((role, at) => {
    const pairs = rounds
      .slice(1)
      .map(({ short, long }) => [short[at] ?? 0, long[at] ?? 0] as const);
    const [short, long] = [median(pairs.map(([one]) => one)), median(pairs.map(([, one]) => one))];
    return [
      { name: `${role}'s CPU per step of ${SHORT_CHAIN}, ms`, value: short },
      { name: `${role}'s CPU per step of ${FLOW_JOBS_MAX}, ms`, value: long },
      { name: `${role}'s ratio`, value: median(pairs.map(([a, b]) => b / a)), atMost: 1.3 },
    ];
  });
}

/** Runs chains of this length, with about as many steps in all as the longest has. */
async function stepMillis(cluster: HollowCluster, length: number): Promise<readonly number[]> {
  const { client, fleet } = cluster;
  const jobs = Array.from({ length }, (_, at) => {
    const after = at === 0 ? [] : [{ job: `s${at - 1}`, when: "success" as const }];
    return { name: `s${at}`, spec: { ...benchSpec(`s${at}`, ["true"]), after } };
  });
  const count = Math.floor(FLOW_JOBS_MAX / length);
  const before = cluster.cpuMillisByServer;
  for (let chain = 0; chain < count; chain++) {
    const started = fleet.startCounts.size + length;
    need(await client.submitFlow({ flowId: freshId(), name: "chain", jobs }));
    await until(() => fleet.startCounts.size === started, POLL_MILLIS);
  }
  return cluster.cpuMillisByServer.map((now, at) => (now - (before[at] ?? 0)) / (count * length));
}
