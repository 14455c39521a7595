import { afterMillis } from "../after-millis.ts";

/** So far may the reader be behind before the task has to wait for it. */
const UNREAD_BYTES_MAX = 64 * 1024 * 1024;
/** A task that waited goes on when so much less is unread: to stop a container takes a while. */
const GOES_ON_AT = 3 / 4;
/** On the way to the reader, in buffers of every connection between: lost when one of them breaks. */
const ON_THE_WAY_BYTES = 8 * 1024 * 1024;
/** The task waits this long for a reader that has not come yet, or has lost its connection. */
const TIMEOUT_MILLIS = 30_000;

const LIMITS = {
  unreadBytes: UNREAD_BYTES_MAX,
  onTheWayBytes: ON_THE_WAY_BYTES,
  patienceMillis: TIMEOUT_MILLIS,
};

/** A reader's place in the output that is kept for it. */
export type HeldPosition = {
  /** Everything before `position` was sent. */
  moveTo(position: number): void;
  leave(): void;
};

/** Keeps a task's output for the one reader that is to have all of it, and the task back for it. */
export class ReaderHold {
  readonly #limits: typeof LIMITS;
  #readTo = 0;
  #place: HeldPosition | null = null;
  #isReleased = false;
  #cancelRelease: (() => void) | null = null;
  #waiting: (() => void)[] = [];
  #writtenTo = 0;

  constructor(limits = LIMITS) {
    this.#limits = limits;
  }

  /** Nothing from there on may be let go. */
  readonly unreadFrom = (): number =>
    this.#isReleased ? Number.POSITIVE_INFINITY : this.#readTo - this.#limits.onTheWayBytes;

  /** After a write: a promise when the task has to wait. */
  room(totalBytes: number): void | Promise<void> {
    this.#writtenTo = totalBytes;
    if (this.#isReleased) return;
    if (this.#place === null && this.#cancelRelease === null) this.#releaseSoon();
    if (totalBytes - this.#readTo < this.#limits.unreadBytes) return;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** The reader that comes last is the one: who lost a connection reads on through another. */
  enter(position: number): HeldPosition {
    const place: HeldPosition = {
      moveTo: (next) => {
        if (this.#place === place) this.#moveTo(next);
      },
      leave: () => {
        if (this.#place !== place) return;
        this.#place = null;
        this.#releaseSoon();
      },
    };
    this.#cancelRelease?.();
    this.#cancelRelease = null;
    this.#place = place;
    this.#moveTo(position);
    return place;
  }

  /** From now on nobody is waited for. */
  release(): void {
    this.#isReleased = true;
    this.#cancelRelease?.();
    this.#wake();
  }

  #releaseSoon(): void {
    if (this.#isReleased) return;
    this.#cancelRelease = afterMillis(this.#limits.patienceMillis, () => this.release());
  }

  #moveTo(position: number): void {
    this.#readTo = position;
    if (this.#writtenTo - position <= this.#limits.unreadBytes * GOES_ON_AT) this.#wake();
  }

  /** Those for whom there is no room yet are told so by their next write. */
  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const wake of waiting) wake();
  }
}
