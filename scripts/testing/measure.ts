import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FileTimes } from "./record-files.ts";
import { readRecordedTimes, recordTimes } from "./recorded-times.ts";
import { BUN, temporaryPath } from "./repository.ts";
import { type FileResults, type FileRun, LANES, type Launch, runLanes } from "./run-files.ts";

/** Measures commands and files under `reaper.ts`. Docker's daemon and containers are not counted. */

export type Measured = { readonly command: readonly string[]; readonly cpuSeconds: () => number };

/** Loading the modules again costs about a second, so short files share a process. */
const BATCH_SECONDS = 30;
const PRINTED_FILES = 10;

export function measured(command: readonly string[]): Measured {
  const file = temporaryPath("cpu-seconds");
  writeFileSync(file, "0");
  return {
    command: [...BUN, join(import.meta.dir, "reaper.ts"), file, ...command],
    cpuSeconds: () => Number(readFileSync(file, "utf8")),
  };
}

/** Runs the files, records the times of each, and prints the most expensive. */
export async function measureFiles(
  run: FileRun,
): Promise<FileResults & { readonly cpuSeconds: number }> {
  const file = temporaryPath("times.jsonl");
  writeFileSync(file, "");
  const batches = batchesOf(run);
  const test = [...BUN, "test", "--preload", join(import.meta.dir, "record-files.ts")];
  function* lane(id: number): Iterable<Launch> {
    // The cluster harness chooses its ports by the id of the worker.
    const env = { NL_TEST_TIMES: file, BUN_TEST_WORKER_ID: String(id) };
    for (let paths = batches.shift(); paths !== undefined; paths = batches.shift()) {
      yield { command: measured(test).command, env, paths };
    }
  }
  const lanes = Array.from({ length: run.isSerial ? 1 : LANES }, (_, id) => lane(id));
  const results = await runLanes(run, lanes);
  const times = (Bun.JSONL.parse(readFileSync(file, "utf8")) as FileTimes[]).toSorted(
    (a, b) => b.cpuSeconds - a.cpuSeconds,
  );
  recordTimes(times.map(({ path, ...seconds }) => ({ name: path, tier: run.tier, ...seconds })));
  for (const { path, cpuSeconds } of times.slice(0, PRINTED_FILES)) {
    console.log(`${cpuSeconds.toFixed(1).padStart(7)} CPU s  ${path}`);
  }
  return { ...results, cpuSeconds: times.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0) };
}

/** Neighbours share most of their modules, so a batch is a range of the sorted paths. */
function batchesOf({ paths }: FileRun): (readonly string[])[] {
  const known = new Map(readRecordedTimes().map((row) => [row.name, row.elapsedSeconds]));
  const batches: { readonly paths: string[]; seconds: number }[] = [];
  for (const path of paths.toSorted()) {
    const seconds = known.get(path) ?? 1;
    const last = batches.at(-1);
    if (last === undefined || last.seconds + seconds > BATCH_SECONDS) {
      batches.push({ paths: [path], seconds });
    } else {
      last.paths.push(path);
      last.seconds += seconds;
    }
  }
  return batches.sort((a, b) => b.seconds - a.seconds).map((batch) => batch.paths);
}
