import { utcTime } from "../../../lib/time/local-time.ts";
import type { JobId } from "../../../model/ids.ts";
import { enforcedLimit } from "../../../model/jobs/here.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { runningStep } from "../../../state/flows/advance-flow.ts";
import { isJobFinished } from "../../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { lostNodeOf } from "./job-waits.ts";
import type { OwedTime } from "./owed-times.ts";
import type { Watched } from "./schedule-health.ts";
import { lastStartOf, scheduleJobs } from "./schedule-jobs.ts";

/**
 * The runs that wait for a job which is past its `timeout` on a lost node. Only its node enforces that
 * limit, so the job stays `running` and keeps its concurrency key until the node returns or is removed.
 *
 * Example: Bea's laptop goes off during a query with `timeout: 20s` and the key `warehouse`. Once it
 * is lost, her schedule is stuck, and so is Ann's, whose next run waits for that key.
 */
export function* overdueOnLostNodes({ view, schedule, now }: Watched): Generator<OwedTime> {
  for (const job of scheduleJobs(view, schedule)) {
    if (job.hasOwnValues || isJobFinished(job)) continue;
    const holderId = awaitedHolder(view, job);
    const lost = lostPastTimeout(view, holderId ?? job.id, now);
    if (lost === undefined) continue;
    const at = job.scheduled?.at ?? job.submittedAt;
    const subject = holderId === null ? "has" : "is waiting for the concurrency key of";
    const nodeId = lostNodeOf(view, lost);
    const cause = `job ${lost.id}, which is past its timeout on the lost node ${nodeId}`;
    const remedy = `start that node, or see: nl explain ${lost.id}`;
    const detail = `the run of ${utcTime(at)} ${subject} ${cause}; ${remedy}`;
    yield { at, kind: "job", detail, startedAt: lastStartOf(view, job) };
  }
}

/** Null unless the job waits for its key. A step that waits for earlier ones does not yet. */
function awaitedHolder(view: ClusterView, job: Job): JobId | null {
  if (job.reason !== "blocked" || runningStep(view, job)?.step.status === "waiting") return null;
  const key = specOf(job.spec).concurrency?.key;
  return key === undefined ? null : view.keyHolder(key);
}

/** The job itself, or an element of its array. */
const lostPastTimeout = (view: ClusterView, jobId: JobId, now: number): Job | undefined =>
  [jobId, ...view.relations.liveElements(jobId)]
    .flatMap((id) => view.jobs.get(id) ?? [])
    .find(
      (job) => job.state !== "pending" && lostNodeOf(view, job) && timesOutAt(view, job) <= now,
    );

/** Counted from the assignment, which is log time: the clock of a node may be wrong. */
function timesOutAt(view: ClusterView, job: Job): number {
  const assignedAt = view.attemptsOf(job.id).at(-1)?.assignedAt ?? Infinity;
  const spec = specOf(job.spec);
  return assignedAt + enforcedLimit(spec, "timeoutMillis", spec.timeoutMillis);
}
