import type { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import type { CurrentRuns } from "./current-runs.ts";
import { currentRuns, namedRuns, stepRuns } from "./latest-runs.ts";

type Selection = Pick<ListJobsRequest, "flow" | "array" | "states">;

/** The flow, array and state filters of a request with `latest_runs`. */
export function latestRunFilter(view: ClusterView, selection: Selection): (job: Job) => boolean {
  const states = new Set(selection.states);
  const find = runFinder(view, selection.flow);
  if (selection.array === "") {
    return (job) => {
      const runs = isElement(job) ? undefined : find(job);
      return runs?.latest.id === job.id && (states.size === 0 || hasState(runs, states));
    };
  }
  const array = view.jobs.get(selection.array as JobId);
  const runs = array && find(array);
  return ({ links, state }) =>
    links !== null &&
    links.array === runs?.runWith(links.index).id &&
    (states.size === 0 || states.has(state));
}

function runFinder(view: ClusterView, flowId: string): (job: Job) => CurrentRuns | undefined {
  const known = new Map<JobId, CurrentRuns>();
  const remember = (runs: CurrentRuns | null, jobs = runs?.all ?? []): void => {
    if (runs !== null) for (const { id } of jobs) known.set(id, runs);
  };
  const flow = flowById(view, flowId);
  if (flow !== undefined) {
    for (const { jobId } of flow.jobs) remember(stepRuns(view, flow, jobId));
    return ({ id }) => known.get(id);
  }
  return (job) => {
    // A job can outlive the record of its flow, and is then the only known run of its step.
    if (flowId !== "") {
      return job.links?.flow === flowId ? (stepRuns(view, job, job.id) ?? undefined) : undefined;
    }
    if (!known.has(job.id)) {
      const runs = namedRuns(view, job);
      remember(currentRuns(view, runs), runs);
    }
    return known.get(job.id);
  };
}

/** An array also matches if one of its elements may have one of the states. */
function hasState(runs: CurrentRuns, states: ReadonlySet<string>): boolean {
  if (states.has(runs.state)) return true;
  if (runs.full.links?.elements == null) return false;
  const { progress } = runs;
  const finished = ["completed", "failed", "cancelled"] as const;
  if (finished.some((state) => states.has(state) && progress[state] > 0)) return true;
  const live = ["pending", "assigned", "running"];
  return !isJobFinished(runs.latest) && live.some((state) => states.has(state));
}
