import type { Applying } from "../applying.ts";
import type { Job, JobRun } from "../cluster-state.ts";
import type { StoredJob } from "../store/state-store.ts";
import { NEVER_RUN } from "./attempts/never-run.ts";

type End = Pick<Job, "state" | "reason"> & Partial<JobRun>;

/** Finishes a job that has no live attempt. The other fields of `end` replace those of its run. */
export function endJob(applying: Applying, job: StoredJob, { state, reason, ...end }: End): void {
  const run = { ...(job.run ?? NEVER_RUN), finishedAt: applying.at, ...end };
  applying.putJob({ ...job, state, reason, updatedIndex: applying.index, run });
}
