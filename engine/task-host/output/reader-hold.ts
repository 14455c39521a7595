import { afterAwakeMillis } from "../after-millis.ts";
import { Changes } from "../tasks/changes.ts";

/** How far the reader can lag before the task is blocked. */
const UNREAD_BYTES_MAX = 64 * 1024 * 1024;
/** A blocked task resumes only at this lower level, because pausing a container takes a while. */
const RESUME_AT = 3 / 4;
/** Output in transit to the reader, in connection buffers. It is lost if a connection breaks. */
const IN_FLIGHT_BYTES = 8 * 1024 * 1024;
/** How long the task waits for a reader that has not connected yet or has disconnected. */
const TIMEOUT_MILLIS = 30_000;

const LIMITS = {
  unreadBytes: UNREAD_BYTES_MAX,
  onTheWayBytes: IN_FLIGHT_BYTES,
  timeoutMillis: TIMEOUT_MILLIS,
};

/** A reader's position in the output that is retained for it. */
export type HeldPosition = {
  /** Everything before `position` was sent. */
  moveTo(position: number): void;
  leave(): void;
};

/**
 * Retains a task's output for the one reader that needs all of it, blocking the task if necessary.
 */
export class ReaderHold {
  readonly #limits: typeof LIMITS;
  #readTo = 0;
  #position: HeldPosition | null = null;
  #isReleased = false;
  #cancelRelease: (() => void) | null = null;
  /** Writers for which there is still no space block again on their next write. */
  readonly #space = new Changes();
  #writtenTo = 0;

  constructor(limits = LIMITS) {
    this.#limits = limits;
  }

  /** Output from this offset on must not be discarded. */
  readonly unreadFrom = (): number =>
    this.#isReleased ? Number.POSITIVE_INFINITY : this.#readTo - this.#limits.onTheWayBytes;

  /** Called after a write. Returns a promise if the task has to wait. */
  untilDrained(totalBytes: number): void | Promise<void> {
    this.#writtenTo = totalBytes;
    if (this.#isReleased) return;
    if (this.#position === null && this.#cancelRelease === null) this.#releaseSoon();
    if (totalBytes - this.#readTo < this.#limits.unreadBytes) return;
    return this.#space.next();
  }

  /** The latest reader wins, because a client that lost its connection resumes on a new one. */
  enter(position: number): HeldPosition {
    const held: HeldPosition = {
      moveTo: (next) => {
        if (this.#position === held) this.#moveTo(next);
      },
      leave: () => {
        if (this.#position !== held) return;
        this.#position = null;
        this.#releaseSoon();
      },
    };
    this.#cancelRelease?.();
    this.#cancelRelease = null;
    this.#position = held;
    this.#moveTo(position);
    return held;
  }

  /** Stops waiting for any reader. */
  release(): void {
    this.#isReleased = true;
    this.#cancelRelease?.();
    this.#space.notify();
  }

  #releaseSoon(): void {
    if (this.#isReleased) return;
    this.#cancelRelease = afterAwakeMillis(this.#limits.timeoutMillis, () => this.release());
  }

  #moveTo(position: number): void {
    this.#readTo = position;
    if (this.#writtenTo - position <= this.#limits.unreadBytes * RESUME_AT) this.#space.notify();
  }
}
