import { type NlError, nlError } from "../../model/error-code.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Caller } from "./caller.ts";

/** Maximum number of tracked users. An evicted user starts with a full bucket. */
const USERS_MAX = 10_000;
/** The burst size, in seconds at the configured rate. */
const BURST_SECONDS = 2;
/** The cost of a denied call, so that a caller that is repeatedly denied is soon rate-limited. */
const REJECTION_CALLS = 100;

type Bucket = { calls: number; atMillis: number };

/**
 * A token bucket per user that limits calls to this node. A batch or stream of jobs counts as one
 * call. A personal worker has a bucket like a user, and other nodes are never limited.
 */
export class CallRates {
  readonly #perSecond: () => number;
  readonly #clock: Clock;
  readonly #buckets = new Map<string, Bucket>();

  constructor(perSecond: () => number, clock: Clock) {
    this.#perSecond = perSecond;
    this.#clock = clock;
  }

  /** Null if the call is allowed. A forwarded call was counted by the node that forwarded it. */
  reject(caller: Caller): NlError | null {
    const name = bucketName(caller);
    if (name === null) return null;
    const waitMillis = this.take(name);
    if (waitMillis === 0) return null;
    const perSecond = this.#perSecond();
    return nlError(
      "overloaded",
      `${name} exceeded the rate limit of ${perSecond} calls per second, or made too ` +
        "many denied calls",
      "submit jobs in batches; the limit per node is set with --call-rate",
      waitMillis,
    );
  }

  /** Counts the calls and returns 0, or returns the milliseconds until one is allowed. */
  take(name: string, calls = 1): number {
    const bucket = this.#bucketOf(name);
    if (bucket.calls < 1) return Math.ceil(((1 - bucket.calls) * 1_000) / this.#perSecond());
    bucket.calls -= calls;
    return 0;
  }

  chargeRejection(caller: Caller): void {
    const name = bucketName(caller);
    if (name !== null) this.#bucketOf(name).calls -= REJECTION_CALLS;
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
    // The wait is at most two seconds, however many calls were made before.
    known.calls = Math.min(full, Math.max(known.calls, -full) + filled);
    known.atMillis = now;
    return known;
  }
}

function bucketName({ principal, person, forwarded }: Caller): string | null {
  if (forwarded) return null;
  if (principal.kind === "user") return person ?? principal.name;
  return principal.personal ? `${principal.nodeId} of ${principal.personal.owner}` : null;
}
