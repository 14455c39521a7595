import {
  type GetTimelineRequest,
  GetTimelineResponse,
  type TimelineRow,
  type TimeSpan,
} from "../../../proto/gen/nl/v1/history.ts";
import { patternTest } from "../../lib/text-pattern.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { type Step, stepDependencies } from "../../state/flows/flow-progress.ts";
import { stepsOf } from "../../state/flows/flow-state.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { deletedStepOutcome, infoOf } from "../flows/flows.ts";
import { displayState, isArray, spansOf } from "./job-times.ts";
import { Buckets, type Period } from "./period.ts";
import { mapInSlices, recordCount, type Sliced, scanJobs } from "./slices.ts";
import { jobName } from "./spec-texts.ts";
import { TopList } from "./top-list.ts";

export const TIMELINE_ROWS_MAX = 1_000;
const ROWS_DEFAULT = 40;
/** A row keeps its latest spans. */
const SPANS_MAX = 40;

type Request = Omit<GetTimelineRequest, "flow"> & { readonly now: number };

/** The load of each node in a period, and the jobs that took longest in it. */
export function* periodTimeline(view: ClusterView, request: Request): Sliced<GetTimelineResponse> {
  const { since, until, now, name, nodeId, buckets } = request;
  const fits = patternTest(name);
  const longest = new TopList<Job>(Math.min(request.limit || ROWS_DEFAULT, TIMELINE_ROWS_MAX));
  const waiting = new Buckets(request, buckets);
  const nodes = new Map<string, Buckets>();
  const loadOf = (span: TimeSpan): Buckets => {
    if (span.kind === "waiting") return waiting;
    const load = nodes.get(span.nodeId) ?? new Buckets(request, buckets);
    nodes.set(span.nodeId, load);
    return load;
  };
  const isVisible = (span: TimeSpan): boolean =>
    span.from < until && span.to >= since && (nodeId === "" || span.nodeId === nodeId);
  // A job of any age may have run in the period, so the scan cannot stop early.
  yield* scanJobs(view, (job) => {
    if (!overlaps(job, request) || isArray(job) || (name !== "" && !fits(jobName(job))))
      return true;
    let millis: number | null = null;
    for (const span of spansOf(view, job, now)) {
      if (!isVisible(span)) continue;
      loadOf(span).cover(span.from, span.to);
      millis = (millis ?? 0) + Math.min(span.to, until) - Math.max(span.from, since);
    }
    if (millis !== null) longest.add(job, millis);
    return true;
  });
  const rows = yield* mapInSlices(longest.items(), recordCount, (job) => ({
    jobId: job.id,
    name: isElement(job) ? `${jobName(job)}/${job.links?.index}` : jobName(job),
    state: displayState(job),
    spans: spansOf(view, job, now).filter(isVisible).slice(-SPANS_MAX),
  }));
  const loads = yield* mapInSlices(
    [...nodes].sort(([a], [b]) => a.localeCompare(b, "en", { numeric: true })),
    () => buckets || ROWS_DEFAULT,
    ([id, load]) => ({ nodeId: id, running: load.values() }),
  );
  return {
    ...GetTimelineResponse.fromPartial({ since, until, index: view.appliedIndex }),
    rows: rows.sort((a, b) => startOf(a) - startOf(b)),
    total: longest.total,
    nodes: loads,
    waiting: waiting.values(),
  };
}

const overlaps = ({ submittedAt, run }: Job, { since, until }: Period): boolean =>
  submittedAt < until && (run?.finishedAt ?? since) >= since;

const startOf = ({ spans }: TimelineRow): number =>
  (spans.find(({ kind }) => kind === "running") ?? spans.at(-1))?.from ?? 0;

/** Every step of a flow, over the whole time of the flow. */
export function* flowTimeline(
  view: ClusterView,
  flow: Flow,
  now: number,
): Sliced<GetTimelineResponse> {
  const info = infoOf(view, flow);
  const steps = stepsOf(view, flow);
  const members = flow.jobs.map((member, at) => ({
    ...member,
    step: steps[at] as Step,
    job: view.jobs.get(member.jobId),
  }));
  const rows = yield* mapInSlices(
    members,
    ({ job, step }) => (job === undefined ? 1 : recordCount(job)) + stepDependencies(step).length,
    ({ name, jobId, job, step }) => {
      const { state, reason } = deletedStepOutcome(view, jobId, step);
      // A partial rerun keeps steps that ran in an earlier flow.
      const spans = job?.links?.flow === flow.id ? spansOf(view, job, now).slice(-SPANS_MAX) : [];
      return { jobId, name, state: reason || state, spans };
    },
  );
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
