import { usageOf } from "./idle.ts";
import type { Lab } from "./lab/lab.ts";
import { echoMap } from "./lab/map-cases.ts";
import { need } from "./lab/running-cluster.ts";
import { table } from "./lab/statistics.ts";
import { targetTable } from "./lab/targets.ts";
import { type Nl, startCluster, timeScript } from "./lab/timed-row.ts";
import { connectClient } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";

/** Of an agent and its task host together. `follower` is the larger one. */
type Megabytes = { readonly follower: number; readonly leader: number };

const ITEMS = Number(process.env["NL_BENCH_JOBS"] ?? 4_000);
const QUIET_MILLIS = 180_000;
const JOB_INTERVAL_MILLIS = 10_000;
const FOLLOWER_MEGABYTES_MAX = 105;

/** The memory that nodes keep after a map, under a light load. */
export async function benchBurst(lab: Lab, { binary, baseline }: BenchOptions): Promise<void> {
  const builds = [{ name: "current", binary }];
  if (baseline !== null) builds.push({ name: "baseline", binary: baseline });
  const clusters = await Array.fromAsync(builds, (build) =>
    startCluster(lab, { ...build, driver: "process" }),
  );
  const results = await Promise.all(clusters.map(measure));
  const rows = results.flatMap((samples, at) =>
    (["follower", "leader"] as const).map((role) => [
      `${builds[at]?.name}, ${role} with its host`,
      ...samples.map((sample) => sample[role].toFixed(0)),
    ]),
  );
  const head = ["anonymous memory in MB", "new", `after ${ITEMS} items`, "three minutes later"];
  const kept = results[0]?.at(-1)?.follower ?? Number.NaN;
  const aim = {
    name: "follower with its host, three minutes later",
    value: `${kept.toFixed(0)} MB`,
    target: `aim: ≤ ${FOLLOWER_MEGABYTES_MAX} MB`,
    holds: kept <= FOLLOWER_MEGABYTES_MAX,
  };
  console.log(`${table([head, ...rows])}\n\n${targetTable([aim])}`);
}

async function measure(nl: Nl): Promise<readonly Megabytes[]> {
  const fresh = await sample(nl);
  await echoMap(nl, ITEMS);
  const peak = await sample(nl);
  for (let waited = 0; waited < QUIET_MILLIS; waited += JOB_INTERVAL_MILLIS) {
    await Promise.all([timeScript(`${nl.command} run -- true`), Bun.sleep(JOB_INTERVAL_MILLIS)]);
  }
  return [fresh, peak, await sample(nl)];
}

async function sample({ cluster }: Nl): Promise<Megabytes> {
  const client = connectClient(cluster);
  const { leaderId } = need(await client.getStatus().finally(() => client.close()));
  const largest = (isLeader: boolean): number => {
    const nodes = cluster.nodes.filter(({ id }) => (id === leaderId) === isLeader);
    const bytes = nodes.map(
      ({ agent, host }) => usageOf(agent).anonymousBytes + usageOf(host).anonymousBytes,
    );
    return Math.max(...bytes) / 2 ** 20;
  };
  return { follower: largest(false), leader: largest(true) };
}
