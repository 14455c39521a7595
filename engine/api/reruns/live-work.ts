import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { currentFlow, newerRun } from "../../state/lineage/latest-runs.ts";
import type { ApiContext } from "../pipeline/context.ts";

/**
 * Runs the reruns of the same `work` in turn, so that each is checked against a state that has the
 * earlier one. The next leader's first read includes whatever this one has committed.
 */
export const inTurn = <T>(
  { turns, replica }: ApiContext,
  work: string,
  rerun: (view: ClusterView) => Promise<T>,
): Promise<T> => turns.run(`rerun ${work}`, () => rerun(replica.view));

/** Whether a rerun would run next to the job: it is unfinished, and nothing stops it for that rerun. */
export const wouldRunTwice = (job: Job): boolean =>
  !isJobFinished(job) &&
  job.reason !== "cancelling" &&
  specOf(job.spec).concurrency?.overlap !== "replace";

/** The flow, or the rerun of it, next to which another full rerun would run. */
export function liveFlow(view: ClusterView, flow: Flow): Flow | undefined {
  const live = flow.jobs
    .values()
    .flatMap(({ jobId }) => [view.jobs.get(jobId) ?? []].flat())
    .map((job) => newerRun(view, job) ?? job)
    .find(wouldRunTwice);
  return live && (currentFlow(view, live) ?? flow);
}
