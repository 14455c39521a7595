import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { DEAD_LETTER } from "../../state/jobs/dead-letter.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { laterLineages } from "../../state/lineage/latest-runs.ts";
import type { Lineage, Member } from "../../state/lineage/lineage.ts";
import { isRerun } from "../../state/lineage/run.ts";
import { isCurrentFailure, wasStoppedByTimeout } from "../reruns/latest-row.ts";
import { wasLeftOut } from "./job-times.ts";

/** A quick test that every failed run passes with one of its jobs. */
export const mayFailRun = (view: ClusterView, job: Job): boolean =>
  !isElement(job) && (job.state === "failed" || isRerun(job) || wasStoppedByTimeout(view, job));

/** The latest result of its work is a failure of that work. */
export const isOwnFailure = (view: ClusterView, job: Job): boolean =>
  isCurrentFailure(view, job) && isReportable(view, job);

/** Like `isOwnFailure`, whatever has become of its reruns. */
export const wasOwnFailure = (view: ClusterView, job: Job): boolean =>
  (job.state === "failed" || wasStoppedByTimeout(view, job)) && isReportable(view, job);

/** A job that failed because of a dependency would only repeat that failure. */
const isReportable = (view: ClusterView, job: Job): boolean =>
  !wasLeftOut(job) &&
  job.spec.numberOf("allowFailure") === 0 &&
  view.records(DEAD_LETTER).get(job.id)?.isAcknowledged !== true;

/** Whether reruns have completed all of the job's work since. */
export function wasRedone(view: ClusterView, job: Job): boolean {
  const own = memberOf(view, job.id);
  return lineagesSince(view, own).some((lineage) =>
    lineage.newestSince(own, ({ state }) => state === "completed"),
  );
}

/** The lineage of a run, and those of the flows that were rerun in full after it was submitted. */
export const lineagesSince = (view: ClusterView, run: Member): readonly Lineage[] =>
  laterLineages(view, run).filter((one) => one === run.lineage || one.first.order > run.order);
