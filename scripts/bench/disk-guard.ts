import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ATTEMPTS_DIRECTORY } from "../../engine/model/node/host-directories.ts";
import { measureFreeBytes } from "../../engine/storage/disk/free-space.ts";
import { compileSource } from "../../tests/cluster/harness/old-build.ts";
import { applyEdit, type Edit } from "../../tests/mutants/mutant.ts";
import type { Lab } from "./lab/lab.ts";
import { median } from "./lab/statistics.ts";
import { requireTargets } from "./lab/targets.ts";
import { run, up } from "./lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "./options.ts";

type Side = { readonly name: string; readonly binary: string; readonly root: string };

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 1_000);
const FILES = Number(process.env["NL_BENCH_FILES"] ?? 100_000);
const RATIO_MAX = 1.05;
const RUN_MILLIS_MAX = 600_000;
const SOURCES = [
  "cmd",
  "engine",
  "tui",
  "proto",
  "scripts",
  "package.json",
  "bun.lock",
  "tsconfig.json",
];

const UNWATCHED: Edit = {
  file: "engine/task-host/disk/task-writes.ts",
  find: 'if (spec.here !== "") return spec.outputs !== "";',
  replace: "if (true) return false;",
};

/** Both have /tmp on disk, so that they are watched. The cache makes a scarce disk measure them. */
const WATCHED = ["--env", "TMPDIR=/tmp", "--volume", "user-cache:/cache"];
const CREATE = `cd /tmp && seq ${FILES} | xargs touch && for i in 1 2 3; do find . -type f | xargs cat; done`;

const ITEMS = Array.from({ length: JOBS }, (_, i) => `${i}`);

const CASES: Readonly<Record<string, readonly string[]>> = {
  [`a map of ${JOBS} items`]: ["map", ...WATCHED, "--", "true", "{}", ":::", ...ITEMS],
  [`a job with ${FILES} files`]: ["run", ...WATCHED, "--cpu", "1", "--", "sh", "-c", CREATE],
};

/** This tree against a build of it that watches no task: with ample space, and with little. */
export async function benchDiskGuard(lab: Lab, options: BenchOptions): Promise<void> {
  const [without, watching] = [
    await build(lab, "without", UNWATCHED),
    await build(lab, "watching"),
  ];
  // Between `min-free` and 1.5 times that, jobs still start, and the guard measures them.
  const scarce = `NL_MIN_FREE=${Math.floor((measureFreeBytes(lab.directory) ?? 0) / 1.3)}`;
  const start = async (
    name: string,
    binary: string,
    variables: readonly string[],
  ): Promise<Side> => {
    const { root } = await up(lab, { name, binary, driver: "process", variables });
    return { name, binary, root };
  };
  const baseline = await start("unwatched", without, []);
  const sides = [await start("ample", watching, []), await start("scarce", watching, [scarce])];
  const results = [];
  for (const [name, words] of Object.entries(CASES)) {
    if (!isSelected(options, name)) continue;
    const millis = await measure([baseline, ...sides], words, options.rounds);
    for (const side of sides) {
      const ratio = median(
        millis.map((round) => (round.get(side) ?? NaN) / (round.get(baseline) ?? NaN)),
      );
      const [value, target] = [ratio.toFixed(3), `≤ ${RATIO_MAX}`];
      results.push({
        name: `${name}, ${side.name} space`,
        value,
        target,
        holds: ratio <= RATIO_MAX,
      });
    }
  }
  requireTargets(results);
}

async function build(lab: Lab, name: string, edit?: Edit): Promise<string> {
  const directory = join(lab.directory, `${name}.source`);
  mkdirSync(directory);
  for (const source of SOURCES)
    cpSync(join(import.meta.dir, "../..", source), join(directory, source), { recursive: true });
  if (edit !== undefined) {
    const path = join(directory, edit.file);
    writeFileSync(path, applyEdit(readFileSync(path, "utf8"), edit));
  }
  const binary = join(lab.directory, `nl-${name}`);
  await compileSource(directory, binary);
  return binary;
}

/** The files of a job are removed after it has ended, which would slow the next side. */
async function awaitCleanup({ root }: Side): Promise<void> {
  while (globSync(`${root}/*/tasks*/${ATTEMPTS_DIRECTORY}/*/tmp`).length > 0) await Bun.sleep(100);
  await run(["sync"], RUN_MILLIS_MAX);
}

/** The first round warms up. Each round starts with another side. */
async function measure(
  sides: readonly Side[],
  [command = "", ...words]: readonly string[],
  rounds: number,
): Promise<readonly ReadonlyMap<Side, number>[]> {
  const all: Map<Side, number>[] = [];
  for (let round = 0; round <= rounds; round++) {
    const times = new Map<Side, number>();
    const first = round % sides.length;
    for (const side of [...sides.slice(first), ...sides.slice(0, first)]) {
      times.set(side, await timeOn(side, command, words));
    }
    console.log(
      `${command} ${round}: ${[...times].map(([{ name }, one]) => `${name} ${Math.round(one)} ms`).join(", ")}`,
    );
    all.push(times);
  }
  return all.slice(1);
}

async function timeOn(side: Side, command: string, words: readonly string[]): Promise<number> {
  const argv = [side.binary, command, "--data", side.root, ...words];
  const { exitCode, output, millis } = await run(argv, RUN_MILLIS_MAX);
  if (exitCode !== 0) throw new Error(`nl ${command} failed on ${side.name}:\n${output}`);
  await awaitCleanup(side);
  return millis;
}
