import type { TimeSpan } from "../../../proto/gen/nl/v1/history.ts";
import type { JobId } from "../../model/ids.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isFinished, isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isElement, isSkipped } from "../../state/jobs/job-kinds.ts";

/**
 * When jobs waited and ran. These functions are called for every stored job, so they never decode
 * a spec, and they look up attempts only if there were several.
 */

/** An array that has started. Its elements do the work. */
export const isArray = ({ run }: Job): boolean =>
  run !== null && run.attempt === 0 && run.startedAt !== null;

/** A job that was left out because of its dependencies. */
export const wasLeftOut = (job: Job): boolean => isSkipped(job) || job.reason === "dependency";

export const displayState = (job: Job): string => (isSkipped(job) ? "skipped" : job.state);

/** The run time of the last attempt, up to `now` if it is still running. */
export function durationOf({ run }: Job, now: number): number | undefined {
  if (run === null || run.startedAt === null) return undefined;
  return Math.max(0, (run.finishedAt ?? now) - run.startedAt);
}

/** When the job was submitted or, if that is later, when the last of its dependencies finished. */
export function readyAt(view: ClusterView, job: Job, now: number): number {
  let at: number = job.submittedAt;
  if (!job.spec.relates || isElement(job)) return at;
  for (const id of directDependencies(view, job)) {
    const before = view.jobs.get(id);
    if (before !== undefined) at = Math.max(at, before.run?.finishedAt ?? now);
  }
  return at;
}

/** Includes the steps that a `finally` step waits for without naming them. */
function directDependencies(view: ClusterView, job: Job): readonly JobId[] {
  const { spec, links } = job;
  const named = job.spec.dependencyIds;
  if (links === null || spec.numberOf("isFinally") === 0) return named;
  const flow = flowById(view, links.flow);
  const others = flow?.jobs.filter((_, at) => flow.progress?.steps[at]?.isFinally === false) ?? [];
  return [...named, ...others.map(({ jobId }) => jobId)];
}

/** In order and without overlap. A job that never became ready has none. */
export function spansOf(view: ClusterView, job: Job, now: number): TimeSpan[] {
  if (wasLeftOut(job)) return [];
  const { run } = job;
  const end = run?.finishedAt ?? now;
  const spans: TimeSpan[] = [];
  let at = readyAt(view, job, now);
  const isPlain = run !== null && run.attempt <= 1 && run.startedAt !== null;
  const runs = isPlain ? [ownRun(job, run.startedAt, end)] : attemptRuns(view, job, end);
  for (const span of runs) {
    if (span.from > at) spans.push(waiting(at, span.from, span.nodeId));
    spans.push(span);
    at = span.to;
  }
  const hasWaitedSince = run === null || run.startedAt === null;
  if (hasWaitedSince && end > at) spans.push(waiting(at, end, lastNodeOf(job)));
  return spans;
}

/** Since when a job with these spans has been waiting for a node; null if it is not. */
export function waitingSince({ reason, run }: Job, spans: readonly TimeSpan[]): number | null {
  const last = spans.at(-1);
  if (last === undefined || (reason !== "queued" && reason !== "backoff")) return null;
  return Math.max(last.from, run?.notBefore ?? 0);
}

const lastNodeOf = ({ state, run }: Job): string =>
  state === "pending" ? "" : (run?.nodeId ?? "");

const ownRun = ({ run, state }: Job, from: number, to: number): TimeSpan => ({
  kind: "running",
  from,
  to: Math.max(from, to),
  nodeId: run?.nodeId ?? "",
  failed: state === "failed",
});

function attemptRuns(view: ClusterView, job: Job, end: number): TimeSpan[] {
  if (job.run === null) return [];
  const attempts = view.attemptsOf(job.id);
  const started = attempts.filter(({ startedAt }) => startedAt !== null);
  return started.map((attempt) => {
    const { startedAt, finishedAt, nodeId } = attempt;
    const from = startedAt ?? 0;
    const next = attempts[attempts.indexOf(attempt) + 1];
    const to = Math.max(from, finishedAt ?? next?.assignedAt ?? end);
    const failed = next !== undefined || hasFailed(job, attempt);
    return { kind: "running", from, to, nodeId, failed };
  });
}

const hasFailed = (job: Job, last: Attempt): boolean =>
  isJobFinished(job) ? job.state === "failed" : isFinished(last);

const waiting = (from: number, to: number, nodeId: string): TimeSpan => ({
  kind: "waiting",
  from,
  to,
  nodeId,
  failed: false,
});

export type PastState = { readonly state: "pending" | "running"; readonly nodeId: string };

/** What the job was doing at a past time. Null before its submission and after its end. */
export function stateAt(view: ClusterView, job: Job, at: number): PastState | null {
  if (at < job.submittedAt || at >= (job.run?.finishedAt ?? Number.POSITIVE_INFINITY)) return null;
  const span = spansOf(view, job, at + 1).find(
    ({ kind, from, to }) => kind === "running" && from <= at && at < to,
  );
  return { state: span === undefined ? "pending" : "running", nodeId: span?.nodeId ?? "" };
}
