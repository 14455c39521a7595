import { cpSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Catch } from "../tests/mutants/hunt.ts";
import knownSeeds from "../tests/mutants/known-seeds.json";
import { applyEdit, type Mutant } from "../tests/mutants/mutant.ts";
import { MUTANTS } from "../tests/mutants/mutants.ts";
import { TEST_MILLIS } from "../tests/support/test-settings.ts";
import { BRIEF_RUN_SETTINGS } from "./brief-run.ts";
import { parseCount, parseWords } from "./command-line.ts";

/**
 * Applies each deliberate bug to a copy of the source and runs simulator seeds until one fails,
 * from several disjoint seed ranges. The script fails if a mutant survives any range, or if a seed
 * fails without a mutant. Usage: `bun scripts/mutants.ts [--starts N] [--seeds N] [--known] [ID…]`
 */

const root = join(import.meta.dir, "..");
const STARTS_APART = 100_000;
/** A copy that runs longer than this has stopped making progress. */
const TIMEOUT_MILLIS = 600_000;
const COPIED = [
  ...["cmd", "engine", "tui", "proto", "scripts", "tests"],
  ...["package.json", "tsconfig.json", "bunfig.toml"],
];

const { values, positionals } = parseWords({
  allowPositionals: true,
  options: {
    starts: { type: "string", default: "5" },
    seeds: { type: "string", default: "1000" },
    known: { type: "boolean", default: false },
  },
});

type Outcome = { readonly mutant: Mutant; readonly catches: readonly Catch[] };

const wanted = MUTANTS.filter(({ id }) => positionals.length === 0 || positionals.includes(id));
const starts = Array.from(
  { length: parseCount("starts", values.starts) },
  (_, i) => i * STARTS_APART,
);
const seeds = parseCount("seeds", values.seeds);
const env = { ...process.env, ...BRIEF_RUN_SETTINGS, NL_TEST_TIER: "ci" };
const outcomes: Outcome[] = [];
const queue = [...wanted];
console.log("id   median  seeds to kill      what, and what noticed it");
await Promise.all(Array.from({ length: navigator.hardwareConcurrency }, work));

const survivors = outcomes.filter(({ catches }) => catches.some(({ seed }) => seed === null));
const baselineFailures = await failingWithout(outcomes);
for (const { seed, why } of baselineFailures)
  console.log(`seed ${seed} fails without a mutant: ${why}`);
console.log(`${wanted.length - survivors.length} of ${wanted.length} mutants killed`);
const failedCount = survivors.length + baselineFailures.length;
console.log(`${wanted.length - survivors.length} passed, ${failedCount} failed`);
process.exit(failedCount === 0 && wanted.length > 0 ? 0 : 1);

/** Each worker has one copy of the source, and restores the edited files after each mutant. */
async function work(): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "nl-mutant-"));
  const copy = (path: string): void =>
    cpSync(join(root, path), join(directory, path), { recursive: true });
  try {
    for (const part of COPIED) copy(part);
    symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      await mutate(directory, mutant);
      const outcome = { mutant, catches: await catchesOf(directory, mutant) };
      for (const { file } of mutant.edits) copy(file);
      outcomes.push(outcome);
      print(outcome);
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function mutate(directory: string, mutant: Mutant): Promise<void> {
  for (const edit of mutant.edits) {
    const path = join(directory, edit.file);
    await Bun.write(path, applyEdit(await Bun.file(path).text(), edit));
  }
}

async function catchesOf(directory: string, { id, detectedBy }: Mutant): Promise<readonly Catch[]> {
  if (typeof detectedBy === "string") {
    const offset = values.known ? ((knownSeeds as Record<string, number>)[id] ?? 0) : 0;
    const firsts = starts.map((start) => String(start + offset));
    return await hunt(`mutant ${id}`, directory, [detectedBy, String(seeds), ...firsts]);
  }
  // A mutant can make the tests after the first failure very slow.
  // With the default timeout, a busy machine would fail a test that the mutant passes.
  const words = ["test", "--bail", `--timeout=${TEST_MILLIS}`, `./${detectedBy.tests}`];
  const child = Bun.spawn([process.execPath, ...words], {
    cwd: directory,
    env,
    stdout: "ignore",
    stderr: "pipe",
  });
  // A failed setup has no name, and says nothing about the mutant.
  const failed = /^\(fail\) (?!.*\(unnamed\))(.*)$/m.exec(await child.stderr.text());
  const isKilled = (await child.exited) !== 0 && failed !== null;
  return [{ from: 0, tried: 1, seed: isKilled ? 0 : null, why: failed?.[1] ?? "" }];
}

async function hunt(
  subject: string,
  directory: string,
  range: readonly string[],
): Promise<readonly Catch[]> {
  const child = Bun.spawn([process.execPath, "tests/mutants/hunt.ts", ...range], {
    cwd: directory,
    env,
    stdout: "pipe",
    stderr: "pipe",
    timeout: TIMEOUT_MILLIS,
  });
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  // A mutant that fails to run does not count as killed.
  if ((await child.exited) !== 0) {
    const isLate = child.signalCode === "SIGTERM";
    const why = isLate ? `had no result after ${TIMEOUT_MILLIS / 1000} s` : `failed: ${stderr}`;
    throw new Error(`${subject}: hunt.ts ${range.join(" ")} ${why}`);
  }
  return stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Catch);
}

/** A kill counts only if the unmodified source passes the same seed. */
async function failingWithout(all: readonly Outcome[]): Promise<readonly Catch[]> {
  const byLayer = Map.groupBy(all, ({ mutant }) => mutant.detectedBy);
  const hunts = [...byLayer].map(([layer, killed]) => {
    const seeds = killed.flatMap(({ catches }) => catches.flatMap(({ seed }) => seed ?? []));
    if (typeof layer !== "string" || seeds.length === 0) return [];
    return hunt("the unmodified source", root, [layer, "1", ...new Set(seeds.map(String))]);
  });
  return (await Promise.all(hunts)).flat().filter(({ seed }) => seed !== null);
}

/** Prints one row of the table as soon as it is known. */
function print({ mutant, catches }: Outcome): void {
  const tried = catches.map((each) => (each.seed === null ? "–" : String(each.tried)));
  const isKilled = catches.every(({ seed }) => seed !== null);
  const middle = catches.map((each) => each.tried).sort((a, b) => a - b)[catches.length >> 1];
  const found = typeof mutant.detectedBy === "string" ? String(middle) : "tests";
  const median = isKilled ? found : "SURVIVED";
  const head = `${mutant.id.padEnd(4)} ${median.padStart(6)}  ${tried.join(" ").padEnd(18)}`;
  console.log(`${head} ${mutant.what}`);
  const why = catches.find(({ seed }) => seed !== null)?.why.split("\n")[0] ?? "";
  if (why !== "") console.log(`${" ".repeat(32)}${why.slice(0, 90)}`);
}
