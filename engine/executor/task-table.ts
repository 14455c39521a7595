import { type AttemptId, attemptId, type JobId } from "../model/ids.ts";
import type { DriverStatus, TaskHostEvent, TaskStatus } from "../platform/task-host.ts";

type Rejection = {
  readonly attemptId: AttemptId;
  /** Which start call was refused; null for a decline. */
  readonly call: number | null;
  readonly detail: string;
  readonly nowMillis: number;
  /** How long a start may take. */
  readonly patienceMillis: number;
};

/** What the task host of this machine has said since it was last connected. */
export class TaskTable {
  /** Not settled: to be reconciled. */
  readonly open = new Map<AttemptId, TaskStatus>();
  /** Finished and committed, oldest first: only their output is of use. When each was settled. */
  readonly settled = new Map<AttemptId, number>();
  /** Told to start, and not seen yet; by which call last. */
  readonly starting = new Map<AttemptId, number>();
  /** Refused by the host for longer than their start may take; why. */
  readonly givenUp = new Map<AttemptId, string>();
  /** Settled tasks whose job has gone from the cluster: their output goes, too. */
  readonly #released = new Set<AttemptId>();
  readonly #refusedSince = new Map<AttemptId, number>();
  #drivers: readonly DriverStatus[] | null = null;
  #isListed = false;
  #calls = 0;

  /** Connected, and every task it knows has been told. */
  get isListed(): boolean {
    return this.#isListed;
  }

  /** Null until the host was connected for the first time. */
  get drivers(): readonly DriverStatus[] | null {
    return this.#drivers;
  }

  /** The host has tasks, or may have some that it has not told yet. */
  get mayHaveWork(): boolean {
    return !this.#isListed || this.open.size > 0 || this.starting.size > 0;
  }

  has(attemptId: AttemptId): boolean {
    return this.open.has(attemptId) || this.settled.has(attemptId);
  }

  attemptIds(): readonly AttemptId[] {
    return [...this.open.keys()];
  }

  runningCount(): number {
    let count = 0;
    for (const task of this.open.values()) if (task.phase === "running") count += 1;
    return count;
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
        this.#forgetRejection(event.task.attemptId);
        if (!this.settled.has(event.task.attemptId)) {
          this.open.set(event.task.attemptId, event.task);
        }
        break;
      case "listed":
        this.#isListed = true;
        break;
      case "disconnected":
        this.#forget();
        break;
    }
  }

  /** The host may not have it yet, and would perhaps take it. */
  mayBegin(attemptId: AttemptId): boolean {
    return !(this.has(attemptId) || this.starting.has(attemptId) || this.givenUp.has(attemptId));
  }

  wasRefused(attemptId: AttemptId): boolean {
    return this.#refusedSince.has(attemptId);
  }

  /** Returns the number of this call. */
  begin(attemptId: AttemptId): number {
    this.#calls += 1;
    this.starting.set(attemptId, this.#calls);
    return this.#calls;
  }

  /** The host does not have it, and would not take it; unless a later call is under way, which it may. */
  refuse({ attemptId, call, detail, nowMillis, patienceMillis }: Rejection): void {
    if ((this.starting.get(attemptId) ?? null) !== call) return;
    this.starting.delete(attemptId);
    const sinceMillis = this.#refusedSince.get(attemptId) ?? nowMillis;
    this.#refusedSince.set(attemptId, sinceMillis);
    if (nowMillis - sinceMillis < patienceMillis) return;
    const waited = patienceMillis > 0 ? ` within ${patienceMillis / 1000} s` : "";
    this.givenUp.set(attemptId, `not started${waited}: ${detail}`);
  }

  /** Forgets what was refused and is no longer of interest. */
  retainRejections(isWanted: (attemptId: AttemptId) => boolean): void {
    for (const attemptId of this.#refusedSince.keys()) {
      if (!isWanted(attemptId)) this.#forgetRejection(attemptId);
    }
  }

  settle(attemptId: AttemptId, nowMillis: number): void {
    this.open.delete(attemptId);
    this.settled.set(attemptId, nowMillis);
  }

  get hasReleased(): boolean {
    return this.#released.size > 0;
  }

  /** The record of a job has gone, which had so many attempts. */
  release(jobId: JobId, attemptCount: number): void {
    for (let number = 1; number <= attemptCount; number++) {
      const id = attemptId(jobId, number);
      if (this.settled.has(id)) this.#released.add(id);
    }
  }

  releaseUnknown(isKnown: (attemptId: AttemptId) => boolean): void {
    for (const id of this.settled.keys()) if (!isKnown(id)) this.#released.add(id);
  }

  firstReleased(count: number): readonly AttemptId[] {
    return [...this.#released.values().take(count)];
  }

  remove(attemptId: AttemptId): void {
    this.#released.delete(attemptId);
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

  /** What was known of a host that is gone is not knowledge: it tells everything again. */
  #forget(): void {
    this.#isListed = false;
    this.open.clear();
    this.settled.clear();
    this.#released.clear();
    this.starting.clear();
    this.givenUp.clear();
    this.#refusedSince.clear();
  }

  #forgetRejection(attemptId: AttemptId): void {
    this.givenUp.delete(attemptId);
    this.#refusedSince.delete(attemptId);
  }
}
