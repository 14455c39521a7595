import { join } from "node:path";
import { LAST_RELEASE } from "../../../tests/cluster/harness/old-build.ts";
import type { Lab } from "../lab/lab.ts";
import { median, rate, ratio, table } from "../lab/statistics.ts";
import { timeScript } from "../lab/timed-row.ts";
import { run } from "../lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "../options.ts";
import { buildBoth, type Pair } from "../release.ts";
import { FEATURES, type Feature, type Row } from "./features.ts";
import { GROWTH, medianRatio, rowFailures, type Sample } from "./row-failures.ts";
import { type Cost, measureUp, type WideBuild, Workbench } from "./workbench.ts";

type Size = "small" | "large";

/** What has been measured of one row. `clients` and `peers` are those of the large size. */
type Result = Record<Size, Sample[]> & {
  readonly title: string;
  readonly limit: number | undefined;
  readonly clients: number[];
  readonly peers: number[];
};

type Run = {
  readonly benches: Pair<Workbench>;
  readonly options: BenchOptions;
  readonly results: Map<string, Result>;
  /** The order alternates, so that a drift of the machine's speed favours neither build. */
  readonly isCurrentFirst: boolean;
};

const ROOT = join(import.meta.dir, "..", "..", "..");
const CLIENT = "engine/rest-client/index.js";
/** The release to which the rows' limits refer. */
const LIMITS_BASE = "1.6.0";
const UP = "nl up";

/** Measures the CPU time of each everyday feature, with this build and the last release. */
export async function benchWidth(lab: Lab, options: BenchOptions): Promise<void> {
  const features = FEATURES.filter(({ rows }) =>
    rows.some(({ name }) => isSelected(options, name)),
  );
  if (features.length === 0 && !isSelected(options, UP)) {
    const names = FEATURES.flatMap(({ rows }) => rows.map(({ name }) => name));
    throw new Error(`no row is selected: ${[...names, UP].join("; ")}`);
  }
  if (options.rounds < 2) throw new Error("noise cannot be measured with fewer than two rounds");
  const builds = await bothBuilds(lab, options);
  const benches = await inTurn(builds, true, (build) => Workbench.start(lab, build));
  const results = new Map<string, Result>();
  const warmUp = { benches, options, results: new Map(), isCurrentFirst: true };
  for (const feature of features) await measureFeature(feature, "small", warmUp);
  for (let round = 1; round <= options.rounds; round++) {
    console.error(`round ${round} of ${options.rounds}`);
    const one = { benches, options, results, isCurrentFirst: round % 2 === 0 };
    for (const feature of features) {
      if (feature.small) await measureFeature(feature, "small", one);
      await measureFeature(feature, "large", one);
    }
    if (!isSelected(options, UP)) continue;
    const costs = await inTurn(builds, one.isCurrentFirst, (build) => measureUp(lab, build));
    record(results.getOrInsert(UP, noResult(UP, undefined)), "large", costs);
  }
  const { output } = await run([builds.released.binary, "version"]);
  const hasLimits = output.split(" ").includes(LIMITS_BASE);
  report([...results.values()].map((one) => (hasLimits ? one : { ...one, limit: undefined })));
}

async function bothBuilds(lab: Lab, options: BenchOptions): Promise<Pair<WideBuild>> {
  const binaries = await buildBoth(lab, options);
  const client = join(lab.directory, "released-client.mjs");
  await timeScript(`git -C '${ROOT}' show ${LAST_RELEASE.commit}:${CLIENT} >'${client}'`);
  return {
    current: { name: "current", binary: binaries.current, client: join(ROOT, CLIENT) },
    released: { name: "earlier", binary: binaries.released, client },
  };
}

async function inTurn<T, R>(
  pair: Pair<T>,
  isCurrentFirst: boolean,
  work: (one: T) => Promise<R>,
): Promise<Pair<R>> {
  if (isCurrentFirst)
    return { current: await work(pair.current), released: await work(pair.released) };
  return { released: await work(pair.released), current: await work(pair.current) };
}

/** A row that is not selected still runs, because the later ones and the cleanup need it. */
async function measureFeature(feature: Feature, size: Size, run: Run): Promise<void> {
  const { small, prepare = ":", rows, cleanUp = ":" } = feature;
  const { benches, options, results, isCurrentFirst } = run;
  const both = Object.values(benches);
  for (const bench of both)
    bench.reset((small?.count ?? 1) * (small && size === "large" ? GROWTH : 1));
  await Promise.all(both.map((bench) => bench.shell(prepare)));
  for (const row of rows) {
    if (isSelected(options, row.name)) {
      const result = results.getOrInsert(row.name, noResult(titleOf(row, feature), row.limit));
      record(result, size, await inTurn(benches, isCurrentFirst, (one) => one.measure(row.run)));
      if (size === "large") result.peers.push(await benches.current.shell(row.peer));
    } else await Promise.all(both.map((bench) => bench.shell(row.run)));
    await Promise.all(both.map((bench) => bench.shell(row.check)));
  }
  await Promise.all(both.map((bench) => bench.shell(cleanUp)));
}

const titleOf = ({ name }: Row, { small }: Feature): string =>
  small ? `${name}, ${rate(small.count * GROWTH)} ${small.unit}` : name;

const noResult = (title: string, limit: number | undefined): Result => ({
  title,
  limit,
  small: [],
  large: [],
  clients: [],
  peers: [],
});

function record(result: Result, size: Size, { current, released }: Pair<Cost>): void {
  const total = ({ client, nodes }: Cost): number => client + nodes;
  result[size].push({ current: total(current), released: total(released) });
  if (size === "large") result.clients.push(current.client);
}

function report(results: readonly Result[]): void {
  const lines = results.map((result) => {
    const { title, small, large, clients, peers } = result;
    const own = (samples: readonly Sample[]): number => median(samples.map((one) => one.current));
    return [
      title,
      rate(median(peers)),
      rate(median(large.map(({ released }) => released))),
      rate(own(large)),
      rate(median(clients)),
      ratio(medianRatio(large)),
      ratio(medianRatio(small)),
      ratio(own(large) / own(small)),
      rowFailures(result).join(", "),
    ];
  });
  const headings = ["peer", "release", "this build", "its client", "ratio", "at a tenth", "growth"];
  console.log(table([["CPU milliseconds", ...headings, "fails"], ...lines]));
  const failed = results.filter((result) => rowFailures(result).length > 0);
  if (failed.length > 0) throw new Error(`failed: ${failed.map(({ title }) => title).join("; ")}`);
}
