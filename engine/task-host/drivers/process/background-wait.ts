import { maySignal, processName } from "./process-table.ts";

/** What a task has left running after its main process exited. */
export type Background = {
  readonly processes: () => readonly number[];
  /** Whether one of them has the task's standard output or standard error open. */
  readonly holdsOutput: () => boolean;
};

const WAIT_MILLIS_MAX = 10_000;
/** A process closes its output shortly before it exits, and should not count as killed. */
const EXIT_MILLIS = 250;
const PAUSE_MILLIS_MAX = 50;

export const backgroundWaitMillis = (graceMillis: number): number =>
  Math.min(graceMillis, WAIT_MILLIS_MAX);

/**
 * Gives processes such as the writer in `cmd > >(gzip >out)` time to finish, as the reader of a
 * pipe does (ADR-0051). The caller kills what remains.
 */
export class BackgroundWait {
  readonly #graceMillis: number;
  #isTerminated = false;
  #isCancelled = false;
  #isWaiting = false;

  constructor(graceMillis: number) {
    this.#graceMillis = graceMillis;
  }

  /** Returns the names of the processes that are left to kill when the wait ends. */
  async run({ processes, holdsOutput }: Background): Promise<readonly string[]> {
    // A scan misses a process whose parent forks and exits during it.
    const isEmpty = (): boolean => processes().length === 0 && processes().length === 0;
    let heldAt = performance.now();
    const deadline = heldAt + backgroundWaitMillis(this.#graceMillis);
    const graceEnd = heldAt + this.#graceMillis;
    this.#isWaiting = true;
    for (let pause = 1; !this.#isCancelled; pause = Math.min(2 * pause, PAUSE_MILLIS_MAX)) {
      if (holdsOutput()) heldAt = performance.now();
      else if (isEmpty()) break;
      const end = this.#isTerminated ? graceEnd : Math.min(deadline, heldAt + EXIT_MILLIS);
      const leftMillis = end - performance.now();
      if (leftMillis <= 0) break;
      await Bun.sleep(Math.min(pause, leftMillis));
    }
    this.#isWaiting = false;
    return processes()
      .filter(maySignal)
      .flatMap((pid) => processName(pid) ?? []);
  }

  /** A shell exits at once on TERM, but the programs that it started have the whole grace period. */
  onTerminated(): void {
    this.#isTerminated = true;
  }

  /** Ends the wait, or skips one that has not begun. Returns whether it was in progress. */
  cancel(): boolean {
    this.#isCancelled = true;
    return this.#isWaiting;
  }
}
