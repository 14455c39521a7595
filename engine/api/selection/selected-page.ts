import type { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type {
  SelectedJob,
  SelectJobsRequest,
  SelectJobsResponse,
} from "../../../proto/gen/nl/v1/selection.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { ownRuns, stepRuns } from "../../state/lineage/latest-runs.ts";
import { listedJob, listPage } from "../jobs/list-jobs.ts";
import { runSubject } from "./choose-step.ts";
import type { FoundRun, Selecting } from "./find-target.ts";
import { replacedWork } from "./replaced-work.ts";

type Request = SelectJobsRequest & { readonly filter: ListJobsRequest };
type Page = Result<Omit<SelectJobsResponse, "targets" | "ageMillis">, NlError>;

/** What the elements may add to a page. The caller lists those of the other arrays. */
const ELEMENT_BYTES_MAX = 1024 * 1024;
const ELEMENT_BYTES = 256;

/** The jobs that a filter selects, among those of the run if there is one. */
export function selectedPage(selecting: Selecting, request: Request, found?: FoundRun): Page {
  const { view } = selecting;
  const filter = appliedFilter(request, found);
  const steps = found && stepsOfRun(view, found);
  const page =
    found?.run.hasFlow === false
      ? pageWithoutFlow(selecting, filter, found)
      : listPage(selecting, filter, latestJobs(view, filter, steps));
  if (!page.ok) return page;
  const { nextCursor: cursor } = page.value;
  const others = arraysInOtherStates(request, filter.latestRuns || !filter.flow ? steps : []);
  const listed = page.value.jobs.filter(({ id }) => !others.has(id));
  const total = Math.max(0, page.value.total - (page.value.jobs.length - listed.length));
  const marks = request.marksReplaced ? replacedWork(selecting, filter) : () => ({});
  const elements = elementReader(selecting, filter, (request.expandsArrays && steps) || []);
  const jobs = listed.map((job): SelectedJob => {
    const stored = view.jobs.get(job.id as JobId);
    const plain = { job, isReplaced: false, replacedIndexes: [], remainingState: "" };
    return stored ? { ...plain, ...marks(stored), elements: elements(stored) } : plain;
  });
  return ok({ jobs, filter, total, next: cursor === "" ? undefined : { ...filter, cursor } });
}

function appliedFilter(request: Request, found: FoundRun | undefined): ListJobsRequest {
  const { filter, defaultStates, marksReplaced, words, date } = request;
  const states = filter.states.length > 0 ? filter.states : defaultStates;
  if (found === undefined) return { ...filter, states };
  const { hasFlow, flow } = found.run;
  if (!hasFlow) return { ...filter, flow: "", latestRuns: false };
  const isWhole = words.length > 0 || date !== undefined;
  return {
    ...filter,
    states,
    flow: flow?.id ?? "",
    latestRuns: filter.latestRuns ?? isWhole,
    // The rerun of a step belongs to its flow.
    withReruns: filter.withReruns ?? marksReplaced,
  };
}

/** A list has such an array for the sake of its elements, but a change would apply to all of it. */
function arraysInOtherStates(
  { filter: { states }, expandsArrays }: Request,
  steps: readonly Generation[] = [],
): ReadonlySet<string | undefined> {
  if (expandsArrays || states.length === 0) return new Set();
  const others = steps.filter(({ shape, state }) => shape && !states.includes(state));
  return new Set(others.map(({ job }) => job?.id));
}

function stepsOfRun(view: ClusterView, { run }: FoundRun): readonly Generation[] {
  const flow = run.hasFlow ? flowById(view, run.flow?.id ?? "") : undefined;
  if (flow !== undefined) return flow.jobs.map(({ jobId }) => stepRuns(view, jobId));
  return storedSteps(view, run).map((job) => ownRuns(view, job));
}

const storedSteps = (view: ClusterView, { steps }: FoundRun["run"]): readonly Job[] =>
  steps.flatMap(({ job }) => view.jobs.get(job?.id as JobId) ?? []);

/** Spares the run of a flow a scan of all jobs. Undefined if the filter selects other jobs. */
function latestJobs(
  view: ClusterView,
  { latestRuns, array, withElements, activeAt }: ListJobsRequest,
  steps: readonly Generation[] | undefined,
): readonly Job[] | undefined {
  if (!latestRuns || array !== "" || withElements || activeAt !== undefined) return undefined;
  return steps
    ?.flatMap(({ job }) => job ?? [])
    .sort((a, b) => view.orderOf(b.id) - view.orderOf(a.id));
}

/** The states select among the elements of an array, so they do not omit the array itself. */
function pageWithoutFlow(
  selecting: Selecting,
  filter: ListJobsRequest,
  { run }: FoundRun,
): ReturnType<typeof listPage> {
  const jobs = storedSteps(selecting.view, run);
  const isArray = jobs.some(({ spec }) => specOf(spec).array !== null);
  if (filter.array !== "" || (isArray && filter.nodeId !== "")) {
    const message = `--${filter.array ? "array" : "node"} does not apply: ${runSubject(run)} is one job`;
    return failWith("invalid_argument", message, `use its id: ${run.flow?.id}`);
  }
  return listPage(selecting, isArray ? { ...filter, states: [] } : filter, jobs);
}

function elementReader(
  selecting: Selecting,
  filter: ListJobsRequest,
  steps: readonly Generation[],
): (array: Job) => SelectedJob["elements"] {
  const byJob = new Map(steps.map((step) => [step.job?.id, step]));
  const isWanted = ({ state }: Job) => filter.states.length === 0 || filter.states.includes(state);
  let bytesLeft = ELEMENT_BYTES_MAX;
  return ({ id, spec }) => {
    const runs = byJob.get(id);
    if (!runs?.shape) return undefined;
    const { indexes } = runs;
    const bytes = indexes.length * (spec.bytes.length + ELEMENT_BYTES);
    if (bytes > bytesLeft) return undefined;
    bytesLeft -= bytes;
    const stored = indexes.flatMap((at) => selecting.view.element(runs.runWith(at).id, at) ?? []);
    return { jobs: stored.filter(isWanted).map(listedJob(selecting, filter)) };
  };
}
