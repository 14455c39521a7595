import type { ClusterStatus } from "../../client/client.ts";
import { wholeJobs } from "../view/job-counts.ts";

/** The charts show five minutes of cluster metrics, at one sample per second. */
const SECONDS_MAX = 300;

export type Samples = {
  /** Unix seconds. */
  readonly at: number[];
  readonly running: number[];
  readonly elements: number[];
  readonly waiting: number[];
  readonly commits: (number | null)[];
  readonly writeMillis: (number | null)[];
  readonly commitMillis: (number | null)[];
};

export const noSamples = (): Samples => ({
  at: [],
  running: [],
  elements: [],
  waiting: [],
  commits: [],
  writeMillis: [],
  commitMillis: [],
});

type Last = { readonly at: number; readonly commitIndex: number };

/**
 * Samples one status per second. Another node's status may be slightly stale; that is no decrease.
 */
export class Sampler {
  readonly samples = noSamples();
  #last: Last | null = null;

  take(status: ClusterStatus, nowMillis: number): void {
    const at = Math.floor(nowMillis / 1000);
    const last = this.#last;
    if (last !== null && at <= last.at) return;
    const { commitIndex, logWrite, commit } = status;
    const counts = wholeJobs(status);
    const rate =
      last === null ? null : Math.max(0, commitIndex - last.commitIndex) / (at - last.at);
    this.#last = { at, commitIndex };
    const { samples } = this;
    samples.at.push(at);
    samples.running.push(counts?.running ?? 0);
    samples.elements.push(status.elements?.running ?? 0);
    samples.waiting.push((counts?.pending ?? 0) + (counts?.assigned ?? 0));
    samples.commits.push(rate);
    samples.writeMillis.push(millisOf(logWrite));
    samples.commitMillis.push(millisOf(commit));
    if (samples.at.length > SECONDS_MAX) for (const row of Object.values(samples)) row.shift();
  }
}

const millisOf = (latency: ClusterStatus["commit"]): number | null =>
  latency === undefined || latency.count === 0 ? null : latency.p99Micros / 1000;
