import { type NlError, nlError } from "../../model/error-code.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Caller } from "./caller.ts";

/** Users of whom it is known how much they have asked; a forgotten one begins anew. */
const USERS_MAX = 10_000;
/** What may come at once, in seconds of the rate. */
const BURST_SECONDS = 2;
/** Whoever is refused again and again is soon told to wait. */
const REJECTION_CALLS = 100;

type Bucket = { calls: number; atMillis: number };

/**
 * How often a user may call this node: a bucket of calls that fills up again. Jobs of one submission or
 * one stream are one call, and what other nodes ask is never held up.
 */
export class CallRates {
  readonly #perSecond: () => number;
  readonly #clock: Clock;
  readonly #buckets = new Map<string, Bucket>();

  constructor(perSecond: () => number, clock: Clock) {
    this.#perSecond = perSecond;
    this.#clock = clock;
  }

  /** Null: the call was taken out of the bucket. A call that another node sent was counted there. */
  refuse({ principal, forwarded }: Caller): NlError | null {
    if (principal.kind === "node" || forwarded) return null;
    const bucket = this.#bucketOf(principal.name);
    if (bucket.calls >= 1) {
      bucket.calls -= 1;
      return null;
    }
    const perSecond = this.#perSecond();
    const waitMillis = Math.ceil(((1 - bucket.calls) * 1_000) / perSecond);
    return nlError(
      "overloaded",
      `${principal.name} exceeded the rate limit of ${perSecond} calls per second, or made too ` +
        "many denied calls",
      "submit jobs in batches; the limit per node is set with --call-rate",
      Math.max(waitMillis, 1),
    );
  }

  chargeRejection({ principal, forwarded }: Caller): void {
    if (principal.kind === "node" || forwarded) return;
    this.#bucketOf(principal.name).calls -= REJECTION_CALLS;
  }

  #bucketOf(name: string): Bucket {
    const now = this.#clock.monotonicMillis();
    const perSecond = this.#perSecond();
    const full = perSecond * BURST_SECONDS;
    const known = this.#buckets.get(name);
    if (known === undefined) {
      if (this.#buckets.size >= USERS_MAX) this.#buckets.clear();
      const bucket = { calls: full, atMillis: now };
      this.#buckets.set(name, bucket);
      return bucket;
    }
    const filled = ((now - known.atMillis) * perSecond) / 1_000;
    // A wait is two seconds at most, however much was asked before.
    known.calls = Math.min(full, Math.max(known.calls, -full) + filled);
    known.atMillis = now;
    return known;
  }
}
