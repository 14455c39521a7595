import { TransientMap } from "../lib/collections/transient-map.ts";
import { err, ok } from "../lib/result.ts";
import type { Index } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";

export type ReadFailure = "no-leader" | "timed-out" | "stopped";

type Barrier = {
  readonly expiresAtMillis: number;
  /** Can wait for the heartbeat round of the next tick, even if that tick is late. */
  readonly canWait: boolean;
  readonly done: Done<Index, ReadFailure>;
};

/** Rounds of ReadIndex in flight; further barriers share the next one. */
const ROUNDS_MAX = 4;
/** Limit on waiting barriers; beyond it a new one fails as timed out. */
const BARRIERS_MAX = 16_384;

type Round = { readonly requestedAtMillis: number; barriers: Barrier[] };

/**
 * Linearizable reads by ReadIndex (thesis §6.4): the barriers of one turn share one round, and are
 * answered once the index it returned is applied here.
 *
 * A barrier never joins a round that has already begun, because that round's index may be older
 * than a write that the caller has seen. For example, a round begins at commit index 40. Entry 41
 * then commits, and its client reads. That read waits for the next round, which returns at least 41.
 */
export class Reads {
  #waiting: Barrier[] = [];
  #deferred: Barrier[] = [];
  readonly #rounds = new TransientMap<number, Round>();
  /** Confirmed, but not yet applied; in order of confirmation, so nearly in order of index. */
  #confirmed: { readonly index: Index; readonly barriers: readonly Barrier[] }[] = [];
  #nextCtx: number;
  #count = 0;
  #deferredCount = 0;

  /** `firstCtx` is random, so that a reply meant for an earlier process cannot match. */
  constructor(firstCtx: number) {
    this.#nextCtx = firstCtx;
  }

  /**
   * True while a read needs ticks that would not happen anyway. Patient reads rely on the leader's
   * heartbeats, so a follower that receives them may sleep through all ticks.
   */
  needsTicks(isLeader: boolean): boolean {
    return this.#count > (isLeader ? this.#deferredCount : 0);
  }

  /** Returns false when too many barriers are waiting. */
  add(barrier: Barrier): boolean {
    if (this.#count >= BARRIERS_MAX) return false;
    this.#count += 1;
    if (barrier.canWait) {
      this.#deferredCount += 1;
      this.#deferred.push(barrier);
    } else this.#waiting.push(barrier);
    return true;
  }

  /** The context to pass to the core, or null when no read needs a new round. */
  beginRound(nowMillis: number, isTick: boolean): number | null {
    const isWanted = this.#waiting.length > 0 || (isTick && this.#deferred.length > 0);
    if (!isWanted || this.#rounds.size >= ROUNDS_MAX) return null;
    const ctx = this.#nextCtx;
    this.#nextCtx += 1;
    const barriers = [...this.#waiting, ...this.#deferred];
    this.#rounds.set(ctx, { requestedAtMillis: nowMillis, barriers });
    this.#waiting = [];
    this.#deferred = [];
    return ctx;
  }

  /** `index` is null when neither this node nor the leader can confirm the read. */
  onAnswer(ctx: number, index: Index | null): void {
    const round = this.#rounds.get(ctx);
    if (round === undefined) return;
    this.#rounds.delete(ctx);
    if (index === null) this.#fail(round.barriers, "no-leader");
    else this.#confirmed.push({ index, barriers: round.barriers });
  }

  onApplied(applied: Index): void {
    if (this.#confirmed.length === 0) return;
    const reached = this.#confirmed.filter((round) => round.index <= applied);
    if (reached.length === 0) return;
    this.#confirmed = this.#confirmed.filter((round) => round.index > applied);
    for (const { index, barriers } of reached) {
      this.#forget(barriers);
      for (const barrier of barriers) barrier.done(ok(index));
    }
  }

  /** Retries lost requests and fails reads that have timed out. Call it once per tick. */
  onTick(nowMillis: number, retryMillis: number): void {
    if (this.#count === 0) return;
    for (const [ctx, round] of this.#rounds) {
      if (nowMillis - round.requestedAtMillis < retryMillis) continue;
      this.#rounds.delete(ctx);
      this.#waiting = [...round.barriers, ...this.#waiting];
    }
    this.#waiting = this.#expire(this.#waiting, nowMillis);
    this.#deferred = this.#expire(this.#deferred, nowMillis);
    for (const [, round] of this.#rounds) {
      round.barriers = this.#expire(round.barriers, nowMillis);
    }
    this.#confirmed = this.#confirmed
      .map(({ index, barriers }) => ({ index, barriers: this.#expire(barriers, nowMillis) }))
      .filter(({ barriers }) => barriers.length > 0);
  }

  abandon(): void {
    const rounds = [...[...this.#rounds].map(([, round]) => round), ...this.#confirmed];
    const unsent = [...this.#waiting, ...this.#deferred];
    const barriers = [...unsent, ...rounds.flatMap((round) => round.barriers)];
    this.#waiting = [];
    this.#deferred = [];
    this.#rounds.clear();
    this.#confirmed = [];
    this.#fail(barriers, "stopped");
  }

  #expire(barriers: readonly Barrier[], nowMillis: number): Barrier[] {
    const expired = barriers.filter((barrier) => barrier.expiresAtMillis <= nowMillis);
    if (expired.length === 0) return [...barriers];
    this.#fail(expired, "timed-out");
    return barriers.filter((barrier) => barrier.expiresAtMillis > nowMillis);
  }

  #fail(barriers: readonly Barrier[], reason: ReadFailure): void {
    this.#forget(barriers);
    for (const barrier of barriers) barrier.done(err(reason));
  }

  #forget(barriers: readonly Barrier[]): void {
    this.#count -= barriers.length;
    for (const { canWait } of barriers) if (canWait) this.#deferredCount -= 1;
  }
}
