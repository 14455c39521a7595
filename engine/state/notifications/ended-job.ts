import type { EndedJob } from "../../model/notification-subject.ts";
import type { Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";

/** What a notification reports about a finished job. */
export function endedJob(job: Job): EndedJob {
  const { id, spec, state, reason, principal, submittedAt, run } = job;
  return {
    id,
    name: specOf(spec).name,
    state,
    reason,
    by: principal,
    submittedAt,
    exitCode: run?.exitCode ?? null,
    node: run?.nodeId ?? null,
    detail: run?.detail ?? "",
    finishedAt: run?.finishedAt ?? null,
  };
}
