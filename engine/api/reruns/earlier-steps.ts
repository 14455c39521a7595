import type { JobId } from "../../model/ids.ts";
import { renameItemsSource, withoutItems } from "../../model/job-fields/items-from.ts";
import type { Dependency, JobSpec } from "../../model/job-spec.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { stepOutcomes } from "../../state/flows/failed-dependencies.ts";
import { type Flow, type FlowMember, flowById } from "../../state/flows/flow.ts";
import type { GraphStep } from "../../state/flows/flow-graph.ts";
import type { Step } from "../../state/flows/flow-progress.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { CurrentRuns } from "./current-runs.ts";
import { stepRuns } from "./latest-runs.ts";

/** A step of the flow that is rerun. */
export type EarlierStep = Omit<GraphStep, "after"> & {
  /** Its dependencies in the flow, by name. */
  readonly after: readonly Dependency[];
  /** Undefined if it has been deleted. */
  readonly job: Job | undefined;
  readonly runs: CurrentRuns | null;
  /** The step as a flow file has it, with names in `after`. Null if its job has been deleted. */
  readonly definition: JobSpec | null;
  /** False if `definition` has only some elements, because the first run has been deleted. */
  readonly isWhole: boolean;
  readonly wasNotNeeded: boolean;
};

/** `steps` are those of the flow, with the outcomes that count. */
export function earlierSteps(
  view: ClusterView,
  flow: Flow,
  steps: readonly Step[],
): readonly EarlierStep[] {
  const stepName = stepNames(view, flow);
  return steps.map((step, position) => {
    const member = flow.jobs[position] as FlowMember;
    const after = Object.entries(step.after)
      .flatMap(([when, positions]) => positions.map((before) => ({ before, when })))
      .sort((a, b) => a.before - b.before)
      .map(({ before, when }) => ({ job: flow.jobs[before]?.name, when }) as Dependency);
    const job = view.jobs.get(member.jobId);
    const wasNotNeeded = stepOutcomes(steps).notNeeded[position] === true;
    const runs = stepRuns(view, flow, member.jobId);
    const known = { ...step, ...member, after, job, runs, wasNotNeeded };
    if (job === undefined) return { ...known, definition: null, isWhole: false };
    const spec = specOf(job.spec);
    const outside = spec.after.filter(({ job: id }) => stepName(id) === undefined);
    const only = definedIndexes(view, job);
    const array = spec.array && withoutItems({ ...spec.array, only: only ?? [] });
    const whole = { ...spec, held: false, after: [...after, ...outside], array };
    const definition = renameItemsSource(whole, (id) => stepName(id) ?? id);
    return { ...known, definition, isWhole: only !== null };
  });
}

/** The flow and those that it continues, newest first. */
export function continuedFlows(view: ClusterView, flow: Flow): readonly Flow[] {
  const flows = new Set([flow]);
  for (const { progress } of flows) {
    const earlier = flowById(view, progress?.rerunOf ?? "");
    if (earlier !== undefined && mayAccess(flow, earlier)) flows.add(earlier);
  }
  return [...flows];
}

/** The ids of the runs that have the step's files. The first may have been deleted. */
export function sourceRuns(view: ClusterView, { jobId, runs }: EarlierStep): readonly JobId[] {
  if (runs === null || specOf(runs.full.spec).array === null) return [jobId];
  const { spec, links } = runs.full;
  const { only = [], count = 0 } = specOf(spec).array ?? {};
  const isPart = only.length > 0 && only.length < count && definedIndexes(view, runs.full) === null;
  const ids = runs.all.map(({ id }) => id);
  return isPart && links?.rerunOf ? [links.rerunOf, ...ids] : ids;
}

/** Returns a function from the id of any run of a step to the name of that step. */
function stepNames(view: ClusterView, flow: Flow): (id: string) => string | undefined {
  const names = new Map<string, string | undefined>();
  const members = continuedFlows(view, flow).flatMap(({ jobs }) => jobs);
  for (const { name, jobId } of members) {
    for (let id: string = jobId; id !== "" && !names.has(id); id = earlierRun(view, id)) {
      names.set(id, name);
    }
  }
  return (first) => {
    const seen = new Set([first]);
    for (const id of seen) {
      if (names.has(id)) return names.get(id);
      // A dependency on a single element is never an edge of the graph, but its rerun is.
      const earlier = earlierRun(view, id);
      seen.add(view.jobs.get(earlier as JobId)?.links?.array || earlier);
    }
    return undefined;
  };
}

const earlierRun = (view: ClusterView, id: string): string =>
  view.jobs.get(id as JobId)?.links?.rerunOf ?? view.expired(id as JobId)?.link?.earlier ?? "";

/** The `only` that the user wrote. Null if the run that had it has been deleted. */
function definedIndexes(view: ClusterView, job: Job): readonly number[] | null {
  const runs = new Set([job]);
  for (const { spec, links } of runs) {
    const only = specOf(spec).array?.only ?? [];
    const isWholeFlow = flowById(view, links?.flow ?? "")?.progress?.rerunOf === "";
    if (only.length === 0 || !links?.rerunOf || isWholeFlow) return only;
    const earlier = view.jobs.get(links.rerunOf);
    if (earlier !== undefined) runs.add(earlier);
  }
  return null;
}
