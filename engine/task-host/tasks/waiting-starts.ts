import type { AttemptId } from "../../model/ids.ts";
import type { Turn } from "../../platform/task-host.ts";

/** The agent's decision to start an attempt must not become older than a slow call's would. */
export const TURN_WAIT_MILLIS = 1_000;

type Options = {
  /** True only if the attempt has no process, and can never get one. */
  readonly hasEnded: (attemptId: AttemptId) => boolean;
  /** On the clock that counts suspend. */
  readonly nowMillis: () => number;
  readonly after: (millis: number, callback: () => void) => () => void;
};

type Waiting = {
  readonly turn: Turn;
  readonly untilMillis: number;
  readonly finish: (isDue: boolean) => void;
};

/**
 * The starts that wait for a slot of this machine. Until its turn, the host treats an attempt
 * like one whose start has not arrived.
 */
export class WaitingStarts {
  readonly #options: Options;
  /** In the order of their queues. */
  readonly #waiting = new Map<AttemptId, Waiting>();

  constructor(options: Options) {
    this.#options = options;
  }

  get size(): number {
    return this.#waiting.size;
  }

  has(attemptId: AttemptId): boolean {
    return this.#waiting.has(attemptId);
  }

  /** Calls `done` once: with true when the attempt's turn comes, or else with false. */
  add(attemptId: AttemptId, turn: Turn, done: (isDue: boolean) => void): void {
    const { after, nowMillis } = this.#options;
    this.drop(attemptId);
    const cancelTimer = after(TURN_WAIT_MILLIS, () => this.drop(attemptId));
    const finish = (isDue: boolean): void => {
      cancelTimer();
      this.#waiting.delete(attemptId);
      done(isDue);
    };
    if (this.#isDue(turn)) finish(true);
    else
      this.#waiting.set(attemptId, { turn, finish, untilMillis: nowMillis() + TURN_WAIT_MILLIS });
  }

  /** Call it when a task has ended. */
  releaseDue(): void {
    for (const { turn, untilMillis, finish } of this.#waiting.values()) {
      // Timers are late after a suspend.
      if (this.#isDue(turn)) finish(this.#options.nowMillis() <= untilMillis);
    }
  }

  drop(attemptId: AttemptId): void {
    this.#waiting.get(attemptId)?.finish(false);
  }

  dropAll(): void {
    for (const { finish } of this.#waiting.values()) finish(false);
  }

  /** Each exit checks every waiting start. The last attempts ahead usually decide the result. */
  #isDue({ ahead, slots }: Turn): boolean {
    let freeSlots = slots;
    for (let at = ahead.length - 1; at >= 0 && freeSlots > 0; at--) {
      if (!this.#options.hasEnded(ahead[at] as AttemptId)) freeSlots -= 1;
    }
    return freeSlots > 0;
  }
}
