import { daemonsNote } from "../../../model/jobs/background-work.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { maySignal, processName, sendSignal } from "./process-table.ts";
import { type IsInSession, sessionWork } from "./session-work.ts";

/** What a task has left running after its main process exited. */
export type Background = {
  readonly processes: () => readonly number[];
  /** Whether one of them has the task's standard output or standard error open. */
  readonly holdsOutput: () => boolean;
  readonly isInSession: IsInSession;
};

const WAIT_MILLIS_MAX = 10_000;
/** A process closes its output shortly before it exits, and should not count as killed. */
const EXIT_MILLIS = 250;
/** Between TERM and KILL. A program such as git needs it to remove its lock files. */
const CLEANUP_MILLIS_MAX = 2_000;
const PAUSE_MILLIS_MAX = 50;

export const backgroundWaitMillis = (graceMillis: number): number =>
  Math.min(graceMillis, WAIT_MILLIS_MAX);

/**
 * Gives processes such as the writer in `cmd > >(gzip >out)` time to finish, as the reader of a
 * pipe does (ADR-0051). The caller kills what remains after TERM.
 */
export class BackgroundWait {
  readonly #launch: Pick<TaskLaunch, "spec" | "onNote">;
  readonly #graceMillis: number;
  #isTerminated = false;
  #isShortened = false;
  #isCancelled = false;
  #isWaiting = false;

  constructor(launch: Pick<TaskLaunch, "spec" | "onNote">) {
    this.#launch = launch;
    this.#graceMillis = launch.spec.killGraceMillis;
  }

  /**
   * Waits, and then sends TERM to the processes that are left. Returns the names of those that do
   * the command's work. With `awaitsWork`, they get as long as a process that holds the output.
   */
  async run(background: Background, awaitsWork: boolean): Promise<readonly string[]> {
    this.#isWaiting = true;
    const { processes, holdsOutput, isInSession } = background;
    const left = (): readonly number[] => processes().filter(maySignal);
    const isAwaited = (): boolean =>
      holdsOutput() || (awaitsWork && sessionWork(left(), isInSession).length > 0);
    await this.#awaitOutput({ ...background, holdsOutput: isAwaited });
    const pids = left();
    const names = sessionWork(pids, isInSession).flatMap((pid) => processName(pid) ?? []);
    if (!this.#isTerminated && !this.#isCancelled)
      this.#noteDaemons(pids.filter((pid) => !isInSession(pid)));
    // A second TERM may force a program to quit.
    if (pids.length > 0 && !this.#isTerminated) await this.#terminate(pids, left);
    this.#isWaiting = false;
    return names;
  }

  /** Only waits, for a task whose processes are to keep running. */
  async runWithoutSignals(background: Background): Promise<void> {
    this.#isWaiting = true;
    await this.#awaitOutput(background);
    this.#isWaiting = false;
  }

  async #awaitOutput({ processes, holdsOutput }: Background): Promise<void> {
    // A scan misses a process whose parent forks and exits during it.
    const isEmpty = (): boolean => processes().length === 0 && processes().length === 0;
    let heldAt = performance.now();
    const deadline = heldAt + backgroundWaitMillis(this.#graceMillis);
    const graceEnd = heldAt + this.#graceMillis;
    for (let pause = 1; !this.#isCancelled; pause = Math.min(2 * pause, PAUSE_MILLIS_MAX)) {
      if (holdsOutput()) heldAt = performance.now();
      else if (isEmpty()) break;
      const ownEnd = this.#isShortened ? 0 : Math.min(deadline, heldAt + EXIT_MILLIS);
      const leftMillis = (this.#isTerminated ? graceEnd : ownEnd) - performance.now();
      if (leftMillis <= 0) break;
      await Bun.sleep(Math.min(pause, leftMillis));
    }
  }

  #noteDaemons(pids: readonly number[]): void {
    const names = pids.flatMap((pid) => processName(pid) ?? []);
    const note = daemonsNote(this.#launch.spec, names);
    if (note !== null) this.#launch.onNote?.(note);
  }

  async #terminate(pids: readonly number[], left: () => readonly number[]): Promise<void> {
    if (this.#isCancelled || this.#graceMillis === 0) return;
    for (const pid of pids) {
      sendSignal(pid, "SIGTERM");
      // A stopped process handles no signals until it is continued.
      sendSignal(pid, "SIGCONT");
    }
    const deadline = performance.now() + Math.min(this.#graceMillis, CLEANUP_MILLIS_MAX);
    for (let pause = 1; !this.#isCancelled; pause = Math.min(2 * pause, PAUSE_MILLIS_MAX)) {
      const leftMillis = deadline - performance.now();
      if (leftMillis <= 0 || left().length === 0) return;
      await Bun.sleep(Math.min(pause, leftMillis));
    }
  }

  /** Ends the wait for the output. The processes still get TERM. */
  shorten(): void {
    this.#isShortened = true;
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
