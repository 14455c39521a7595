import type { ClusterStatus } from "../../client/client.ts";

/** The Raft charts show five minutes, at one sample per second. */
const SECONDS_MAX = 300;

export type Samples = {
  /** Unix seconds. */
  readonly at: number[];
  readonly commits: (number | null)[];
  readonly writeMillis: (number | null)[];
  readonly commitMillis: (number | null)[];
};

type Last = { readonly at: number; readonly commitIndex: number };

/**
 * Samples one status per second. Another node's status may be slightly stale; that is no decrease.
 */
export class Sampler {
  readonly samples: Samples = { at: [], commits: [], writeMillis: [], commitMillis: [] };
  #last: Last | null = null;

  take(status: ClusterStatus, nowMillis: number): void {
    const at = Math.floor(nowMillis / 1000);
    const last = this.#last;
    if (last !== null && at <= last.at) return;
    const { commitIndex, logWrite, commit } = status;
    const rate =
      last === null ? null : Math.max(0, commitIndex - last.commitIndex) / (at - last.at);
    this.#last = { at, commitIndex };
    const { samples } = this;
    samples.at.push(at);
    samples.commits.push(rate);
    samples.writeMillis.push(latencyMillis(logWrite));
    samples.commitMillis.push(latencyMillis(commit));
    if (samples.at.length > SECONDS_MAX) for (const row of Object.values(samples)) row.shift();
  }
}

const latencyMillis = (latency: ClusterStatus["commit"]): number | null =>
  latency === undefined || latency.count === 0 ? null : latency.p99Micros / 1000;
