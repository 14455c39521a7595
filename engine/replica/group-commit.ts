import type { Index } from "../model/ids.ts";
import type { Timers } from "../platform/timers.ts";

/** A batch that takes longer is waiting for a distant or slow quorum, so the next is pipelined. */
const GATHER_MILLIS_MAX = 20;

/**
 * Group commit: while one batch is being replicated, new proposals accumulate and form the next
 * batch. Each round costs three nodes a turn, a frame and an fsync, so under load it should be as
 * full as possible. A lone proposal never waits. See batching and pipelining in Ongaro's PhD
 * thesis, §10.2.2 and §10.2.3. Callers are answered first, so requests that they send before the
 * next turn join the next batch too.
 */
export class GroupCommit {
  readonly #timers: Timers;
  readonly #onDue: () => void;
  #last = 0 as Index;
  #sinceMillis = 0;
  #isAlarmSet = false;
  #commit = 0 as Index;
  #hasGivenWay = false;

  /** `onDue` wakes the loop, which then calls `isDue` again. */
  constructor(timers: Timers, onDue: () => void) {
    this.#timers = timers;
    this.#onDue = onDue;
  }

  /** Whether the `waiting` proposals should be sent as a batch now. Call it on every turn. */
  isDue(waiting: number, commit: Index, nowMillis: number): boolean {
    const hasAdvanced = commit > this.#commit;
    this.#commit = commit;
    if (waiting === 0) return false;
    const leftMillis = this.#sinceMillis + GATHER_MILLIS_MAX - nowMillis;
    if (this.#last > commit && leftMillis > 0) {
      this.#wakeAfter(leftMillis);
      return false;
    }
    this.#hasGivenWay = hasAdvanced && !this.#hasGivenWay;
    if (this.#hasGivenWay) this.#onDue();
    return !this.#hasGivenWay;
  }

  /** A batch that ends with the entry at `last` has been proposed. */
  noteProposed(last: Index, nowMillis: number): void {
    this.#last = last;
    this.#sinceMillis = nowMillis;
  }

  /** After a role change there is no batch in flight to wait for. */
  stop(): void {
    this.#last = 0 as Index;
  }

  /** A slow quorum produces no event that would wake the loop. */
  #wakeAfter(millis: number): void {
    if (this.#isAlarmSet) return;
    this.#isAlarmSet = true;
    this.#timers.after(millis, () => {
      this.#isAlarmSet = false;
      this.#onDue();
    });
  }
}
