import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";

/** From `since` and before `until`, in Unix milliseconds. */
export type Period = { readonly since: number; readonly until: number };

export const DAY_MILLIS = 86_400_000;
export const BUCKETS_MAX = 500;
const BUCKETS_DEFAULT = 96;

export function periodOf(since: number, until: number): Result<Period, NlError> {
  if (since < until) return ok({ since, until });
  const message = "the period is empty: it must start in the past, and before it ends";
  return failWith("invalid_argument", message, "use an earlier since or a later until");
}

/** A period divided into equal intervals, with a sum for each. */
export class Buckets {
  readonly #since: number;
  readonly #millis: number;
  readonly #sums: Float64Array;
  /** Changes in the number of spans that cover a whole interval, so that any span costs O(1). */
  readonly #steps: Float64Array;

  /** A `count` of 0 selects the default. */
  constructor({ since, until }: Period, count: number, countMax = BUCKETS_MAX) {
    const length = Math.min(count || BUCKETS_DEFAULT, countMax);
    this.#since = since;
    this.#millis = (until - since) / length;
    this.#sums = new Float64Array(length);
    this.#steps = new Float64Array(length);
  }

  startOf(bucket: number): number {
    return Math.round(this.#since + bucket * this.#millis);
  }

  /** Counts an event. One after the end is counted last, because the clocks of nodes differ. */
  count(at: number): void {
    if (at < this.#since) return;
    const bucket = Math.floor((at - this.#since) / this.#millis);
    increase(this.#sums, Math.min(bucket, this.#sums.length - 1), 1);
  }

  /** Adds to each interval the fraction of it that the span covers, times `weight`. */
  cover(from: number, to: number, weight = 1): void {
    const start = Math.max(0, (from - this.#since) / this.#millis);
    const end = Math.min(this.#sums.length, (to - this.#since) / this.#millis);
    if (end <= start) return;
    const first = Math.floor(start);
    const last = Math.ceil(end) - 1;
    increase(this.#sums, first, weight * (Math.min(end, first + 1) - start));
    if (last === first) return;
    increase(this.#sums, last, weight * (end - last));
    increase(this.#steps, first + 1, weight);
    increase(this.#steps, last, -weight);
  }

  /** The first interval with the highest sum. */
  peak(): { readonly value: number; readonly at: number } {
    let whole = 0;
    const totals = this.#sums.map((sum, bucket) => {
      whole += this.#steps[bucket] ?? 0;
      return Math.round(1e6 * (sum + whole)) / 1e6;
    });
    const value = totals.reduce((most, total) => Math.max(most, total));
    return { value, at: this.startOf(totals.indexOf(value)) };
  }

  values(): number[] {
    let whole = 0;
    return Array.from(this.#sums, (sum, bucket) => {
      whole += this.#steps[bucket] ?? 0;
      return Number((sum + whole).toPrecision(6));
    });
  }
}

function increase(values: Float64Array, at: number, by: number): void {
  values[at] = (values[at] ?? 0) + by;
}
