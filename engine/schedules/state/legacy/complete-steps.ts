import { attemptId, type UnixMillis } from "../../../model/ids.ts";
import { type HereNoteKind, namesInNote } from "../../../model/legacy/names-in-note.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { tasksOf } from "../runs/run-attempts.ts";
import { EARLIER_SUCCESS, SCHEDULED_RUN } from "../runs/scheduled-run.ts";
import type { Schedule } from "../schedule.ts";
import { scheduledSpecs } from "../start-run.ts";

/**
 * Level 11's rule for `keep: N`. It still protects the runs that have no `FileReport`, so that an
 * upgrade deletes nothing that the earlier release would have kept (ADR-0134).
 */

const CONTENT = Symbol("content");
type GapKey = string | typeof CONTENT;

/** For each pattern, and for any content at all, the share of a step's tasks that lack it. */
type ArtifactGaps = ReadonlyMap<GapKey, number>;

const MISSING: readonly HereNoteKind[] = ["unmatched", "unwritten"];
/** An empty directory, an empty file or the `gzip` of nothing takes less space in the store. */
export const CONTENT_BYTES_MIN = 1024;
/** Files of an unknown size neither displace content, nor are displaced by its absence. */
export const UNKNOWN_SHARE = 0.5;
/** Retention reads them in every pass, and an array can have 100,000 elements. */
const ELEMENTS_MAX = 100;
/** Bounds the space of a step whose runs all lack different files, as a multiple of `keep`. */
const WHOLE_RUNS_FACTOR = 3;

/** A success stays until its step has completed in `count` newer ones that are at least as complete. */
export function timesOfCompleteSteps(
  view: ClusterView,
  schedule: Schedule,
  count: number,
): ReadonlySet<UnixMillis> {
  const steps = scheduledSpecs(schedule.jobs).filter(({ spec }) => spec.artifacts.length > 0);
  const keptByStep = new Map(steps.map(({ spec }): [string, ArtifactGaps[]] => [spec.name, []]));
  const tryKeep = (step: string, jobs: readonly Job[]): boolean => {
    const kept = keptByStep.get(step);
    if (kept === undefined) return false;
    const gaps = artifactGaps(view, jobs);
    if (gaps === undefined || isDisplaced(gaps, kept, count)) return false;
    kept.push(gaps);
    if (isDisplaced(new Map(), kept, count)) keptByStep.delete(step);
    return true;
  };
  const times = new Set<UnixMillis>();
  for (const { at, jobs } of successes(view, schedule)) {
    if (keptByStep.size === 0) break;
    for (const [step, own] of Map.groupBy(jobs, ({ spec }) => specOf(spec).name)) {
      if (tryKeep(step, own)) times.add(at);
    }
  }
  return times;
}

type Success = { readonly at: UnixMillis; readonly jobs: readonly Job[] };

/** The successes that may have files, newest first, with their completed jobs. */
function* successes(view: ClusterView, schedule: Schedule): Generator<Success> {
  const { byTime, withFiles } = view.scheduledJobs(schedule);
  const indexes = [
    view.index(SCHEDULED_RUN).of(schedule),
    view.index(EARLIER_SUCCESS).of(schedule),
  ];
  const isSuccess = (at: UnixMillis): boolean =>
    indexes.some(({ succeeded }) => succeeded.before(at + 1) === at);
  for (let at = withFiles.before(Infinity); at; at = withFiles.before(at)) {
    if (!isSuccess(at)) continue;
    const jobs = [...(byTime.get(at) ?? [])].flatMap((id) => view.jobs.get(id) ?? []);
    yield { at, jobs: jobs.filter(({ state }) => state === "completed") };
  }
}

/**
 * Whether `count` of the retained newer runs can replace a run.
 *
 * Runs are compared as a whole, because their files may belong together. With ten optional
 * patterns, that would retain hundreds of combinations. Past a bound, each pattern is therefore
 * compared separately. For example, a run with `a` and a run with `b` then displace one with both.
 * The last run with `a` is never displaced by runs without it.
 */
function isDisplaced(gaps: ArtifactGaps, newer: readonly ArtifactGaps[], count: number): boolean {
  if (newer.length < count) return false;
  const isReplacedIn = (keys: readonly GapKey[]): boolean =>
    newer.filter((one) => keys.every((key) => (one.get(key) ?? 0) <= (gaps.get(key) ?? 0)))
      .length >= count;
  const keys = [...new Set(newer.flatMap((one) => [...one.keys()]))];
  return newer.length < WHOLE_RUNS_FACTOR * count
    ? isReplacedIn(keys)
    : keys.every((key) => isReplacedIn([key, CONTENT]));
}

/** What a step's job and all its reruns lack. Undefined if none of their tasks has completed. */
function artifactGaps(view: ClusterView, jobs: readonly Job[]): ArtifactGaps | undefined {
  const [first, ...others] = jobs
    .map((job) => tasksOf(view, job, ELEMENTS_MAX).filter(({ state }) => state === "completed"))
    .filter((tasks) => tasks.length > 0)
    .map((tasks) => gapsOfTasks(view, tasks));
  return first && others.reduce(commonGaps, first);
}

const commonGaps = (a: ArtifactGaps, b: ArtifactGaps): ArtifactGaps =>
  new Map(a.entries().map(([key, share]) => [key, Math.min(share, b.get(key) ?? 0)]));

function gapsOfTasks(view: ClusterView, tasks: readonly Job[]): ArtifactGaps {
  const counts = new Map<GapKey, number>();
  for (const task of tasks) {
    counts.set(CONTENT, (counts.get(CONTENT) ?? 0) + lackOfContent(view, task));
    for (const pattern of missingPatterns(view, task))
      counts.set(pattern, (counts.get(pattern) ?? 0) + 1);
  }
  return new Map(counts.entries().map(([key, count]) => [key, count / tasks.length]));
}

/** The patterns for which a task has stored no file. Without a report, only its notes name them. */
export function missingPatterns(view: ClusterView, { id, spec, run }: Job): readonly string[] {
  const reported = view.attempt(attemptId(id, run?.attempt ?? 0))?.fileReport?.patterns ?? [];
  if (reported.length > 0)
    return specOf(spec).artifacts.filter((_, at) => reported[at]?.storedCount === 0);
  return MISSING.flatMap((kind) => namesInNote(run?.detail ?? "", kind)?.split(", ") ?? []);
}

function lackOfContent(view: ClusterView, { id, run }: Job): number {
  const files = run?.attempt ? view.blobs.of(attemptId(id, run.attempt), "files") : undefined;
  return files === undefined ? UNKNOWN_SHARE : Number(files.sizeBytes < CONTENT_BYTES_MIN);
}
