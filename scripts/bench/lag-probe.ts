import { readFileSync, writeFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

/**
 * Preloaded into a node to sample its event-loop lag every 5 ms. On SIGUSR2 it writes the samples
 * since the last signal to `lag-<pid>.json` in its working directory.
 */
const PERIOD_MILLIS = 5;
/** This thread's nanoseconds on a core, nanoseconds waiting for one, and number of time slices. */
const SCHEDULED = `/proc/self/task/${process.pid}/schedstat`;

export type LagReport = {
  /** The lag samples, sorted. */
  readonly lateMillis: readonly number[];
  /** The lag minus the time that the thread waited for a core. */
  readonly heldMillis: readonly number[];
};

let lateMillis: number[] = [];
let heldMillis: number[] = [];
let dueAt = performance.now() + PERIOD_MILLIS;
let withoutCore = 0;

function sample(): void {
  const now = performance.now();
  const late = Math.max(0, now - dueAt);
  const [, waitedNanos = "0"] = readFileSync(SCHEDULED, "utf8").split(" ");
  const waited = Number(waitedNanos) / 1e6;
  lateMillis.push(late);
  heldMillis.push(Math.max(0, late - (waited - withoutCore)));
  withoutCore = waited;
  dueAt = performance.now() + PERIOD_MILLIS;
  setTimeout(sample, PERIOD_MILLIS);
}

if (isMainThread) {
  sample();
  process.on("SIGUSR2", () => {
    const byLength = (a: number, b: number): number => a - b;
    const report: LagReport = {
      lateMillis: lateMillis.sort(byLength),
      heldMillis: heldMillis.sort(byLength),
    };
    lateMillis = [];
    heldMillis = [];
    writeFileSync(`lag-${process.pid}.json`, JSON.stringify(report));
  });
}
