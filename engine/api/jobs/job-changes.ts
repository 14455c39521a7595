import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import { firstOf, whenAborted } from "../../lib/first-of.ts";
import { type JobId, parseAttemptId } from "../../model/ids.ts";
import type { Fact } from "../../state/fact.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";

/** Notifies waiters when an applied entry changes their job, without polling or timers. */
export class JobChanges {
  readonly #waiting = new Map<JobId, Set<() => void>>();
  readonly #ends = new Set<(jobId: JobId | null) => void>();
  #count = 0;

  /** Calls back after each batch of facts that affects the job. Returns an unsubscribe function. */
  listen(jobId: JobId, callback: () => void): () => void {
    addToSet(this.#waiting, jobId, callback);
    this.#count += 1;
    return () => {
      if (this.#waiting.get(jobId)?.has(callback)) this.#count -= 1;
      removeFromSet(this.#waiting, jobId, callback);
    };
  }

  /**
   * Calls back for each job that finishes or is removed, or with null when any job may have.
   * Returns an unsubscribe function.
   */
  listenToEnds(callback: (jobId: JobId | null) => void): () => void {
    this.#ends.add(callback);
    return () => void this.#ends.delete(callback);
  }

  /** Resolves at the next change of the job, or when `signal` aborts. */
  next(jobId: JobId, signal: AbortSignal): Promise<void> {
    return firstOf(whenAborted(signal), (finish) => this.listen(jobId, finish));
  }

  /** The number of waiters. */
  get size(): number {
    return this.#count + this.#ends.size;
  }

  onFacts(facts: readonly Fact[]): void {
    if (this.#ends.size > 0) this.#notifyEnds(facts);
    if (this.#waiting.size === 0) return;
    const due = new Set<() => void>();
    for (const fact of facts) {
      const jobId = changedJobId(fact);
      const callbacks = jobId && this.#waiting.get(jobId);
      if (callbacks) for (const callback of callbacks) due.add(callback);
    }
    for (const callback of due) callback();
  }

  /** Everything may have changed: the state was replaced by a snapshot. */
  onRestored(): void {
    for (const callbacks of [...this.#waiting.values()]) {
      for (const callback of [...callbacks]) callback();
    }
    for (const callback of [...this.#ends]) callback(null);
  }

  #notifyEnds(facts: readonly Fact[]): void {
    for (const fact of facts) {
      const hasEnded = fact.kind === "job-changed" && isJobFinished(fact);
      if (!hasEnded && fact.kind !== "job-removed") continue;
      for (const callback of [...this.#ends]) callback(fact.jobId);
    }
  }
}

/** The job a fact is about; undefined for facts about nodes and the cluster. */
export function changedJobId(fact: Fact): JobId | undefined {
  if (fact.kind === "job-changed" || fact.kind === "job-removed") return fact.jobId;
  if (fact.kind === "attempt-changed") return parseAttemptId(fact.attemptId).jobId;
  return undefined;
}
