import type { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { lineageOf } from "../../state/lineage/find-lineage.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { latestAlike, stepRuns } from "../../state/lineage/latest-runs.ts";

type Selection = Pick<ListJobsRequest, "flow" | "array" | "states" | "withElements">;

/** The flow, array and state filters of a request with `latest_runs`. */
export function latestRunFilter(view: ClusterView, selection: Selection): (job: Job) => boolean {
  const states = new Set(selection.states);
  const find = runFinder(view, selection.flow);
  const byArray = new Map<string, Generation | undefined>();
  const isLatestElement = ({ links, state }: Job): boolean => {
    if (links === null || (states.size > 0 && !states.has(state))) return false;
    const runs = byArray.getOrInsertComputed(selection.array || links.array, (id) => {
      const array = view.jobs.get(id as JobId);
      return array && find(array);
    });
    return links.array === runs?.runWith(links.index).id;
  };
  if (selection.array !== "") return isLatestElement;
  return (job) => {
    if (isElement(job)) return selection.withElements === true && isLatestElement(job);
    const runs = find(job);
    return runs?.job?.id === job.id && (states.size === 0 || hasState(runs, states));
  };
}

function runFinder(view: ClusterView, flowId: string): (job: Job) => Generation | undefined {
  const flow = flowById(view, flowId);
  if (flow !== undefined) {
    const steps = flow.jobs.map(({ jobId }) => stepRuns(view, jobId));
    const byRun = new Map(steps.flatMap((step) => step.runs.map(({ id }) => [id, step] as const)));
    return ({ id }) => byRun.get(id);
  }
  // A job can outlive the record of its flow, and is then the only known run of its step.
  if (flowId !== "")
    return ({ id, links }) => (links?.flow === flowId ? stepRuns(view, id) : undefined);
  const known = new Map<string, Generation>();
  return (job) => {
    // A rerun under another name is listed apart.
    const name = job.spec.name;
    const key = `${lineageOf(view, job.id).first.id} ${name}`;
    const runs = known.get(key) ?? latestAlike(view, job, (run) => run.spec.name === name);
    known.set(key, runs);
    return runs;
  };
}

/** An array also matches if one of its elements may have one of the states. */
function hasState(runs: Generation, states: ReadonlySet<string>): boolean {
  if (states.has(runs.state)) return true;
  if (runs.full.elements === null && runs.runs.length === 1) return false;
  const { progress } = runs;
  const finished = ["completed", "failed", "cancelled"] as const;
  if (finished.some((state) => states.has(state) && progress[state] > 0)) return true;
  const live = ["pending", "assigned", "running"];
  return !isJobFinished(runs.latest) && live.some((state) => states.has(state));
}
