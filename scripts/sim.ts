import { SeedRunner } from "../tests/sim/batch.ts";
import type { Chunk } from "../tests/sim/batch-worker.ts";
import { type Fault, isFault } from "../tests/sim/fault.ts";
import { createWorld, LAYER_NAMES } from "../tests/sim/layers.ts";
import { type Batch, type Limits, median, total } from "../tests/sim/run.ts";
import { isSignificant, shortfalls } from "../tests/sim/shortfalls.ts";
import { findFailure, replayCommand, shrink } from "../tests/sim/shrink.ts";
import { parseCount, parseWords, reject } from "./command-line.ts";

/**
 * `bun run sim SEED` replays one seed with its trace; `--without fault,…`, `--skip n,…` and
 * `--until ms` omit parts of it. `bun run sim --seeds N [--from K]` runs many; `--shrink` prints
 * the smallest command that still fails. `--layer all` divides the seeds among the layers.
 */

const TRACE_LINES = 200;
const PROGRESS_EVERY = 500;
const SHRUNK_MAX = 2;
/** The core is by far the fastest. */
const LAYER_SHARES = {
  core: 0.556,
  clocks: 0.02,
  keep: 0.02,
  zones: 0.02,
  node: 0.1,
  store: 0.067,
  bucket: 0.067,
  lease: 0.02,
  machines: 0.02,
  personal: 0.02,
  bound: 0.01,
  triggers: 0.02,
  pauses: 0.02,
  events: 0.02,
  records: 0.02,
  old: 0.02,
};
const USAGE = `usage: bun run sim SEED [--layer L] [--without fault,…] [--skip n,…] [--until ms]
       bun run sim --seeds N [--from K] [--layer L|all] [--shrink]`;

const { values, positionals } = parseWords({
  allowPositionals: true,
  options: {
    seeds: { type: "string" },
    from: { type: "string", default: "0" },
    layer: { type: "string", default: "node" },
    lines: { type: "string", default: String(TRACE_LINES) },
    without: { type: "string", default: "" },
    skip: { type: "string", default: "" },
    until: { type: "string" },
    shrink: { type: "boolean", default: false },
  },
});

const seed = Number(positionals[0]);
const isLayer = values.layer === "all" || LAYER_NAMES.includes(values.layer);
if (!isLayer) reject(`unknown layer ${values.layer}; use one of: ${LAYER_NAMES.join(", ")}, all`);
if (values.seeds !== undefined) {
  const isPart = values.without !== "" || values.skip !== "" || values.until !== undefined;
  if (isPart) reject("--without, --skip and --until apply to a single seed, not to --seeds");
  await runMany(parseCount("from", values.from, 0), parseCount("seeds", values.seeds));
} else if (Number.isInteger(seed)) replay(values.layer, seed, parseCount("lines", values.lines));
else reject(`specify a seed or --seeds N\n${USAGE}`);

function requestedLimits(): Limits {
  return {
    without: splitList(values.without).map(parseFault),
    skip: splitList(values.skip).map((text) => parseCount("skip", text, 0)),
    untilMillis: values.until === undefined ? null : parseCount("until", values.until),
  };
}

function parseFault(name: string): Fault {
  return isFault(name) ? name : reject(`--without: unknown fault ${name}`);
}

function splitList(text: string): readonly string[] {
  return text === "" ? [] : text.split(",");
}

function replay(layer: string, one: number, lineCount: number): void {
  const lines: string[] = [];
  const show = (): void => console.log(lines.slice(-lineCount).join("\n"));
  try {
    const trace = (line: string): void => void lines.push(line);
    const { hash, millis, coverage } = createWorld(layer, one, {
      trace,
      limits: requestedLimits(),
    }).run();
    show();
    console.log(`seed ${one}: ok, hash ${hash.toString(16)}, ${millis} ms of virtual time`);
    console.log(coverage);
  } catch (error) {
    show();
    console.log(`seed ${one} failed: ${error instanceof Error ? error.stack : String(error)}`);
    process.exitCode = 1;
  }
}

async function runMany(from: number, count: number): Promise<void> {
  const shares = values.layer === "all" ? LAYER_SHARES : { [values.layer]: 1 };
  const runner = new SeedRunner(count);
  let [passed, failed] = [0, 0];
  for (const [layer, share] of Object.entries(shares)) {
    const batch = await runLayer(runner, {
      layer,
      from,
      count: Math.max(1, Math.round(count * share)),
    });
    passed += batch.reports.length;
    failed += batch.failures.length;
  }
  await runner.stop();
  console.log(`${passed} passed, ${failed} failed`);
}

async function runLayer(runner: SeedRunner, all: Chunk): Promise<Batch> {
  const { layer, count } = all;
  const started = performance.now();
  let printedCount = 0;
  const batch = await runner.run(all, (done, failed) => {
    if (done - printedCount < PROGRESS_EVERY) return;
    printedCount = done;
    console.error(`${layer}: ${done} of ${count}, ${failed} failed`);
  });
  summarise(layer, batch, (performance.now() - started) / 1000);
  const reduced = values.shrink ? batch.failures.slice(0, SHRUNK_MAX) : [];
  for (const { seed: failed } of reduced) reduce(layer, failed);
  return batch;
}

function summarise(layer: string, { reports, failures }: Batch, seconds: number): void {
  const hours = reports.reduce((sum, { millis }) => sum + millis, 0) / 3_600_000;
  for (const { seed: failed, problem } of failures) console.log(`seed ${failed}: ${problem}`);
  const keys = Object.keys(reports[0]?.coverage ?? {}) as (keyof (typeof reports)[0]["coverage"])[];
  for (const key of keys) {
    const [middle, sum] = [median(reports, key), total(reports, key)];
    if (sum > 0) console.log(`${key.padEnd(18)} median ${middle}, total ${sum}`);
  }
  const pace = `${hours.toFixed(2)} simulated hours in ${seconds.toFixed(1)} s`;
  const perSecond = (hours / seconds).toFixed(3);
  console.log(
    `${layer}: ${reports.length} seeds passed, ${failures.length} failed; ${pace} (${perSecond}/s)`,
  );
  const missing = isSignificant(layer, reports.length) ? shortfalls(layer, reports) : [];
  for (const sentence of missing) console.log(`too tame: ${sentence}`);
  if (failures.length > 0 || missing.length > 0) process.exitCode = 1;
}

/** Prints what is needed to debug a failure: the commit, the seed and the smallest failing run. */
function reduce(layer: string, failed: number): void {
  const failure = findFailure(layer, failed);
  if (failure === null) return;
  const {
    limits,
    failure: least,
    runs,
  } = shrink(failure, (part) => findFailure(layer, failed, part));
  const commit = Bun.spawnSync(["git", "rev-parse", "--short", "HEAD"]).stdout.toString().trim();
  const faults = least.strikes.map(({ fault }) => fault).join(", ");
  console.log(`seed ${failed} at ${commit}, reduced in ${runs} runs to [${faults}]:`);
  console.log(`  ${replayCommand(layer, failed, limits)}\n  ${least.problem}`);
}
