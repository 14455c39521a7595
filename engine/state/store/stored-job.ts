import { queueKey } from "./pending-queue.ts";
import type { NewJob, StoredJob } from "./state-store.ts";

/** The record of a new job. `principal` is the shared copy of its owner's name. */
export function storedJob(job: NewJob, principal: string, ordinal: number): StoredJob {
  const fields: StoredJob = {
    id: job.id,
    spec: job.spec,
    state: job.state,
    reason: job.reason,
    submittedAt: job.submittedAt,
    submittedIndex: job.submittedIndex,
    updatedIndex: job.updatedIndex,
    principal,
    run: job.run,
    links: job.links,
    scheduled: job.scheduled,
    queueKey: queueKey(job.spec.priority, ordinal),
  };
  // More fields would enlarge every job.
  const ofRun = job.runCause ?? job.rerunCause ?? job.followedIndex;
  const rare = job.item ?? job.cancelledBy ?? job.approval ?? job.failedMachines ?? ofRun;
  return rare === undefined ? fields : { ...job, ...fields };
}
