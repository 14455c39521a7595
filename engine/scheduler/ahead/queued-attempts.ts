import type { ClusterView, QueuedJob } from "../../state/cluster-state.ts";
import { slotKeyOf } from "../../state/jobs/attempts/assigned-ahead.ts";
import { byQueuePosition, isBefore } from "../../state/store/pending-queue.ts";
import type { SlotQueue } from "../../state/store/slot-queues.ts";

type Waiting = {
  readonly queue: SlotQueue;
  /** Read when the first job with another key needs it. The last is the first in the queue. */
  jobs?: QueuedJob[];
};

/**
 * The jobs that wait in slot queues. They keep their position in the cluster's queue: a later job
 * must leave them the free capacity that they would use if they were recalled.
 */
export class QueuedAttempts {
  readonly #view: ClusterView;
  /** Read when the first job needs it. */
  #waiting: readonly Waiting[] | null = null;

  constructor(view: ClusterView) {
    this.#view = view;
  }

  /** Calls `reserve` once for each job before `job`, until it returns false for that slot key. */
  reserveBefore(job: QueuedJob, reserve: (earlier: QueuedJob) => boolean): void {
    if (!this.#view.slotQueues.hasQueued) return;
    this.#waiting ??= waitingIn(this.#view);
    // Jobs with the same key are interchangeable, and a free slot must not stay idle for them.
    const own = slotKeyOf(job, 1);
    for (const waiting of this.#waiting) {
      if (waiting.queue.key === own) continue;
      waiting.jobs ??= waitingJobs(this.#view, waiting.queue);
      const { jobs } = waiting;
      for (let next = jobs.at(-1); next !== undefined && isBefore(next, job); next = jobs.at(-1)) {
        if (reserve(next)) jobs.pop();
        else jobs.length = 0;
      }
    }
  }
}

function waitingIn(view: ClusterView): readonly Waiting[] {
  const queues = [...view.nodes.keys()].flatMap((id) => [...view.slotQueues.on(id).values()]);
  return queues.filter(({ queued }) => queued.length > 0).map((queue) => ({ queue }));
}

const waitingJobs = (view: ClusterView, { queued }: SlotQueue): QueuedJob[] =>
  queued
    .filter(({ id }) => view.attempt(id)?.state === "assigned")
    .map(({ job }) => job)
    .sort((a, b) => byQueuePosition(b, a));
