import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab/lab.ts";
import { median } from "./lab/statistics.ts";
import { requireTargets } from "./lab/targets.ts";
import { nlCommand, run, treeCpuMillis, type UpCluster, up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";

type Side = {
  readonly name: string;
  readonly binary: string | null;
  readonly cluster: UpCluster;
  readonly words: readonly string[];
};

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 1_000);
const [FILE_RATIO_MAX, BASELINE_RATIO_MAX] = [2.5, 1.1];
const RUN_MILLIS_MAX = 600_000;
/** The node seals the last files, and removes the last directories, after the map has ended. */
const SETTLE_MILLIS = 2_000;

const WITHOUT_FILES = ["--", "sh", "-c", 'echo "$1" >/dev/null', "sh", "{}"];
const WITH_FILE = [
  "--outputs",
  "required",
  "--",
  "sh",
  "-c",
  'echo "$1" >"$NL_OUTPUTS/a"',
  "sh",
  "{}",
];

/** The CPU time of a node and its tasks for one `here` item: without files, and with one in `outputs`. */
export async function benchOutputs(
  lab: Lab,
  { binary, baseline, rounds }: BenchOptions,
): Promise<void> {
  const start = (name: string, binary: string | null) =>
    up(lab, { name, binary, driver: "process", nodes: 1 });
  const cluster = await start("build", binary);
  const sides: Side[] = [
    { name: "no files", binary, cluster, words: WITHOUT_FILES },
    { name: "one file", binary, cluster, words: WITH_FILE },
  ];
  if (baseline)
    sides.push({
      name: "baseline",
      binary: baseline,
      cluster: await start("baseline", baseline),
      words: WITHOUT_FILES,
    });
  const directory = join(lab.directory, "here");
  mkdirSync(directory);
  const all: number[][] = [];
  // The first round warms up.
  for (let round = 0; round <= rounds; round++) {
    const times: number[] = [];
    for (const side of sides) times.push(await itemMillis(side, directory));
    console.log(
      `${round}: ${sides.map(({ name }, at) => `${name} ${times[at]?.toFixed(2)} ms`).join(", ")}`,
    );
    if (round > 0) all.push(times);
  }
  const target = (name: string, [side, base]: readonly [number, number], max: number) => {
    const ratio = median(all.map((times) => (times[side] ?? NaN) / (times[base] ?? NaN)));
    return { name, value: ratio.toFixed(2), target: `≤ ${max}`, holds: ratio <= max };
  };
  requireTargets([
    target("one file against none", [1, 0], FILE_RATIO_MAX),
    ...(baseline ? [target("no files against the baseline", [0, 2], BASELINE_RATIO_MAX)] : []),
  ]);
}

async function itemMillis({ binary, cluster, words }: Side, directory: string): Promise<number> {
  const items = Array.from({ length: JOBS }, (_, at) => `${at}`);
  const map = nlCommand(binary, "map", "--data", cluster.root, "--here", ...words, ":::", ...items);
  const before = treeCpuMillis(cluster);
  const { exitCode, output } = await run(["env", "-C", directory, ...map], RUN_MILLIS_MAX);
  if (exitCode !== 0) throw new Error(`nl map failed:\n${output}`);
  await Bun.sleep(SETTLE_MILLIS);
  return (treeCpuMillis(cluster) - before) / JOBS;
}
