import {
  type GetTimelineRequest,
  GetTimelineResponse,
  type TimelineRow,
  type TimeSpan,
} from "../../../proto/gen/nl/v1/history.ts";
import { patternTest } from "../../lib/text/text-pattern.ts";
import type { JobId } from "../../model/ids.ts";
import { compareNaturally } from "../../model/node/compare-naturally.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow, FlowMember } from "../../state/flows/flow.ts";
import { type Step, stepDependencies } from "../../state/flows/flow-progress.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { flowOutcome } from "../../state/lineage/flow-outcome.ts";
import { stepRuns } from "../../state/lineage/latest-runs.ts";
import { deletedStepOutcome, infoOf } from "../flows/flows.ts";
import { jobOrigin } from "../reruns/latest-row.ts";
import { ArrayRow, slowestElement } from "./array-row.ts";
import { displayState, isArray, spansOf } from "./job-times.ts";
import { PeakLoad } from "./peak-load.ts";
import { Buckets, type Period } from "./period.ts";
import { mapInSlices, recordCount, SLICE_RECORDS, type Sliced, scanJobs } from "./slices.ts";
import { TopList } from "./top-list.ts";

export const TIMELINE_ROWS_MAX = 1_000;
const ROWS_DEFAULT = 40;
/** A row keeps its latest spans. */
const SPANS_MAX = 40;

type Request = Omit<GetTimelineRequest, "flow"> & { readonly now: number };

/** The load of each node in a period, and the jobs and arrays that took longest in it. */
export function* periodTimeline(view: ClusterView, request: Request): Sliced<GetTimelineResponse> {
  const { since, until, now, name, nodeId, buckets } = request;
  const fits = patternTest(name);
  const longest = new TopList<Job>(Math.min(request.limit || ROWS_DEFAULT, TIMELINE_ROWS_MAX));
  const waiting = new Buckets(request, buckets);
  const nodes = new Map<string, Buckets>();
  const total = new PeakLoad(request);
  const loadOf = (span: TimeSpan): Buckets => {
    if (span.kind === "waiting") return waiting;
    return nodes.getOrInsertComputed(span.nodeId, () => new Buckets(request, buckets));
  };
  const isVisible = (span: TimeSpan): boolean =>
    span.from < until && span.to >= since && (nodeId === "" || span.nodeId === nodeId);
  const foldedInto = ({ links }: Job): JobId | "" => (request.foldArrays && links?.array) || "";
  const arrays = new Map<JobId, ArrayRow>();
  // A job of any age may have run in the period, so the scan cannot stop early.
  yield* scanJobs(view, (job) => {
    if (!overlaps(job, request) || isArray(job) || (name !== "" && !fits(job.spec.name)))
      return true;
    const spans = spansOf(view, job, now).filter(isVisible);
    if (spans.length === 0) return true;
    for (const span of spans) loadOf(span).cover(span.from, span.to);
    total.add(job, spans);
    const array = foldedInto(job);
    if (array === "") longest.add(job, millisWithin(request, spans));
    else arrays.getOrInsertComputed(array, () => new ArrayRow()).add(job, spans, now);
    return true;
  });
  yield* mapInSlices(
    arrays,
    () => 1,
    ([id, row]) => {
      const job = view.jobs.get(id);
      if (job !== undefined) longest.add(job, millisWithin(request, row.spans(false)));
    },
  );
  const rows = yield* mapInSlices(longest.items(), recordCount, (job) => {
    const array = arrays.get(job.id);
    const spans = array?.spans(job.state === "failed") ?? spansOf(view, job, now).filter(isVisible);
    return {
      jobId: job.id,
      name: isElement(job) ? `${job.spec.name}/${job.links?.index}` : job.spec.name,
      state: displayState(job),
      spans: spans.slice(-SPANS_MAX),
      slowest: array?.slowest(),
      origin: jobOrigin(view, job)?.name,
    };
  });
  const loads = yield* mapInSlices(
    [...nodes].sort(([a], [b]) => compareNaturally(a, b)),
    () => buckets || ROWS_DEFAULT,
    ([id, load]) => ({ nodeId: id, running: load.values() }),
  );
  return {
    ...GetTimelineResponse.fromPartial({ since, until, index: view.appliedIndex }),
    rows: rows.sort((a, b) => startOf(a) - startOf(b)),
    total: longest.total,
    nodes: loads,
    waiting: waiting.values(),
    peaks: total.peaks(),
  };
}

const overlaps = ({ submittedAt, run }: Job, { since, until }: Period): boolean =>
  submittedAt < until && (run?.finishedAt ?? since) >= since;

const millisWithin = ({ since, until }: Period, spans: readonly TimeSpan[]): number =>
  spans.reduce((sum, { from, to }) => sum + Math.min(to, until) - Math.max(from, since), 0);

const startOf = ({ spans }: TimelineRow): number =>
  (spans.find(({ kind }) => kind === "running") ?? spans.at(-1))?.from ?? 0;

/** The latest run of every step of a flow, over the whole time of the flow. */
export function* flowTimeline(
  view: ClusterView,
  flow: Flow,
  now: number,
): Sliced<GetTimelineResponse> {
  const info = infoOf(view, flow);
  const { steps } = flowOutcome(view, flow);
  const rows: TimelineRow[] = [];
  let records = 0;
  for (const [at, member] of flow.jobs.entries()) {
    const step = steps[at] as Step;
    const job = view.jobs.get(member.jobId);
    rows.push(yield* stepRow(view, { ...member, flow, step }, now));
    records += (job === undefined ? 1 : recordCount(job)) + stepDependencies(step).length;
    if (records < SLICE_RECORDS) continue;
    records = 0;
    yield;
  }
  const end = Math.max(...rows.map(({ spans }) => spans.at(-1)?.to ?? 0), flow.submittedAt + 1);
  return {
    since: flow.submittedAt,
    until: info.state === "running" ? Math.max(now, end) : end,
    rows,
    total: rows.length,
    nodes: [],
    waiting: [],
    flow: info,
    criticalPath: criticalPath(steps, rows),
    index: view.appliedIndex,
  };
}

function* stepRow(
  view: ClusterView,
  { name, jobId, flow, step }: FlowMember & { readonly flow: Flow; readonly step: Step },
  now: number,
): Sliced<TimelineRow> {
  const { state, reason } = deletedStepOutcome(view, jobId, step);
  const runs = stepRuns(view, jobId);
  if (runs.job === undefined) return { jobId, name, state: reason || state, spans: [] };
  // A partial rerun keeps steps and elements that ran before it.
  const own = runs.jobs.filter(({ links, submittedAt }) =>
    links?.flow ? links.flow === flow.id : submittedAt >= flow.submittedAt,
  );
  return {
    jobId: runs.job.id,
    name,
    state: runs.latest.id === jobId && runs.runs.length === 1 ? reason || state : runs.state,
    spans: own.flatMap((job) => spansOf(view, job, now)).slice(-SPANS_MAX),
    slowest: own.length === 0 ? undefined : yield* slowestElement(runs, now),
  };
}

/**
 * Walks back from the step that ended last, each time to the dependency that ended last. A step
 * that did not run passes on the end of its dependencies, and is not listed.
 */
function criticalPath(steps: readonly Step[], rows: readonly TimelineRow[]): string[] {
  const ends: number[] = [];
  const lastOf = (positions: readonly number[]): number =>
    positions.reduce((last, at) => ((ends[at] ?? 0) >= (ends[last] ?? 0) ? at : last), -1);
  const ordinary = steps.flatMap(({ isFinally }, at) => (isFinally ? [] : at));
  const before = steps.map((step, at) => {
    const last = lastOf([...(step.isFinally ? ordinary : []), ...stepDependencies(step)]);
    ends.push(Math.max(rows[at]?.spans.at(-1)?.to ?? 0, ends[last] ?? 0));
    return last;
  });
  const path: string[] = [];
  for (let at = lastOf([...steps.keys()]); at >= 0; at = before[at] ?? -1) {
    const row = rows[at];
    if (row !== undefined && row.spans.length > 0) path.unshift(row.name);
  }
  return path;
}
