import { type AttemptId, attemptId, type JobId } from "../model/ids.ts";
import type { DriverStatus, TaskHostEvent, TaskStatus } from "../platform/task-host.ts";

/** One entry may delete a thousand job records, and the task host has other work too. */
const REMOVALS_AT_ONCE = 50;

type Rejection = {
  readonly attemptId: AttemptId;
  /** The number of the rejected start call; null for a decline. */
  readonly call: number | null;
  readonly detail: string;
  readonly nowMillis: number;
  /** The start timeout. */
  readonly timeoutMillis: number;
};

/** The task statuses that the task host has reported since it last connected. */
export class TaskTable {
  /** Unsettled tasks, which must be reconciled. */
  readonly open = new Map<AttemptId, TaskStatus>();
  /** When each finished and committed task was settled, oldest first. Only its output is needed. */
  readonly settled = new Map<AttemptId, number>();
  /** Requested starts that the host has not reported yet, with the number of the latest call. */
  readonly starting = new Map<AttemptId, number>();
  /**
   * Attempts that the task host has rejected for longer than the start timeout, with the reason.
   */
  readonly givenUp = new Map<AttemptId, string>();
  /** Settled tasks whose data is in the store, or whose job was deleted. */
  readonly #released = new Set<AttemptId>();
  /** Tasks whose data is in the store, but that are not settled yet. */
  readonly #stored = new Set<AttemptId>();
  /** Those of `starting` whose latest call timed out. The host may or may not have received it. */
  readonly #timedOut = new Set<AttemptId>();
  readonly #rejectedSince = new Map<AttemptId, number>();
  #drivers: readonly DriverStatus[] | null = null;
  #isListed = false;
  #calls = 0;

  /** Whether the host is connected and has listed all its tasks. */
  get isListed(): boolean {
    return this.#isListed;
  }

  /** Null until the host first connects. */
  get drivers(): readonly DriverStatus[] | null {
    return this.#drivers;
  }

  /** Whether the host has tasks, or may have some that it has not listed yet. */
  get mayHaveWork(): boolean {
    return !this.#isListed || this.open.size > 0 || this.starting.size > 0;
  }

  has(attemptId: AttemptId): boolean {
    return this.open.has(attemptId) || this.settled.has(attemptId);
  }

  hasEnded(attemptId: AttemptId): boolean {
    return this.open.get(attemptId)?.phase === "exited" || this.settled.has(attemptId);
  }

  take(event: TaskHostEvent): void {
    switch (event.kind) {
      case "connected":
        this.#forget();
        this.#drivers = event.drivers;
        break;
      case "drivers":
        this.#drivers = event.drivers;
        break;
      case "task":
        this.starting.delete(event.task.attemptId);
        this.#timedOut.delete(event.task.attemptId);
        this.#forgetRejection(event.task.attemptId);
        if (!this.settled.has(event.task.attemptId)) {
          this.open.set(event.task.attemptId, event.task);
        }
        break;
      case "stored":
        if (this.settled.has(event.attemptId)) this.#released.add(event.attemptId);
        else if (this.open.has(event.attemptId)) this.#stored.add(event.attemptId);
        break;
      case "listed":
        this.#isListed = true;
        break;
      case "disconnected":
        this.#forget();
        break;
    }
  }

  /** Whether the host may not have the task yet and might accept it. */
  mayBegin(attemptId: AttemptId): boolean {
    const isAwaited = this.starting.has(attemptId) && !this.#timedOut.has(attemptId);
    return !(this.has(attemptId) || isAwaited || this.givenUp.has(attemptId));
  }

  wasRejected(attemptId: AttemptId): boolean {
    return this.#rejectedSince.has(attemptId) || this.#timedOut.has(attemptId);
  }

  /** Returns the number of this call. */
  begin(attemptId: AttemptId): number {
    this.#calls += 1;
    this.starting.set(attemptId, this.#calls);
    this.#timedOut.delete(attemptId);
    return this.#calls;
  }

  /** Lets the start be repeated, which changes nothing if the host has received it. */
  timeOut(attemptId: AttemptId, call: number): void {
    if (this.starting.get(attemptId) === call) this.#timedOut.add(attemptId);
  }

  /**
   * Records that the host rejected the start, unless a later call, which may succeed, is pending.
   */
  reject({ attemptId, call, detail, nowMillis, timeoutMillis }: Rejection): void {
    if ((this.starting.get(attemptId) ?? null) !== call) return;
    this.starting.delete(attemptId);
    const sinceMillis = this.#rejectedSince.get(attemptId) ?? nowMillis;
    this.#rejectedSince.set(attemptId, sinceMillis);
    if (nowMillis - sinceMillis < timeoutMillis) return;
    const waited = timeoutMillis > 0 ? ` within ${timeoutMillis / 1000} s` : "";
    this.givenUp.set(attemptId, `not started${waited}: ${detail}`);
  }

  /** Forgets rejections that are no longer relevant. */
  retainRejections(isWanted: (attemptId: AttemptId) => boolean): void {
    for (const attemptId of this.#rejectedSince.keys()) {
      if (!isWanted(attemptId)) this.#forgetRejection(attemptId);
    }
  }

  settle(attemptId: AttemptId, nowMillis: number): void {
    this.open.delete(attemptId);
    this.settled.set(attemptId, nowMillis);
    if (this.#stored.delete(attemptId)) this.#released.add(attemptId);
  }

  get hasReleased(): boolean {
    return this.#released.size > 0;
  }

  /** Called when the record of a job, with this many attempts, has been deleted. */
  release(jobId: JobId, attemptCount: number): void {
    for (let number = 1; number <= attemptCount; number++) {
      const id = attemptId(jobId, number);
      if (this.settled.has(id)) this.#released.add(id);
    }
  }

  releaseUnknown(isKnown: (attemptId: AttemptId) => boolean): void {
    for (const id of this.settled.keys()) if (!isKnown(id)) this.#released.add(id);
  }

  firstReleased(): readonly AttemptId[] {
    return [...this.#released.values().take(REMOVALS_AT_ONCE)];
  }

  remove(attemptId: AttemptId): void {
    this.#released.delete(attemptId);
    this.#stored.delete(attemptId);
    this.open.delete(attemptId);
    this.settled.delete(attemptId);
  }

  /** Settled tasks beyond `kept`, or settled before `sinceMillis`; oldest first. */
  *outdated(kept: number, sinceMillis: number): IterableIterator<AttemptId> {
    let excess = this.settled.size - kept;
    for (const [attemptId, settledAtMillis] of this.settled) {
      if (excess <= 0 && settledAtMillis >= sinceMillis) return;
      excess -= 1;
      yield attemptId;
    }
  }

  /** Discards the statuses from a disconnected host, which lists all tasks again on reconnect. */
  #forget(): void {
    this.#isListed = false;
    this.open.clear();
    this.settled.clear();
    this.#released.clear();
    this.#stored.clear();
    this.starting.clear();
    this.#timedOut.clear();
    this.givenUp.clear();
    this.#rejectedSince.clear();
  }

  #forgetRejection(attemptId: AttemptId): void {
    this.givenUp.delete(attemptId);
    this.#rejectedSince.delete(attemptId);
  }
}
