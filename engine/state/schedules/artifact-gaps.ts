import { attemptId } from "../../model/ids.ts";
import { type HereNoteKind, namesInNote } from "../../model/notes/here-notes.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { tasksOf } from "../runs/run-attempts.ts";

const CONTENT = Symbol("content");
type GapKey = string | typeof CONTENT;

/** For each pattern, and for any content at all, the share of a step's tasks that lack it. */
export type ArtifactGaps = ReadonlyMap<GapKey, number>;

const MISSING: readonly HereNoteKind[] = ["unmatched", "unwritten"];
/** An empty directory, an empty file or the `gzip` of nothing takes less space in the store. */
const CONTENT_BYTES_MIN = 1024;
/** Files of an unknown size neither displace content, nor are displaced by its absence. */
const UNKNOWN_SHARE = 0.5;
/** Retention reads them in every pass, and an array can have 100,000 elements. */
const ELEMENTS_MAX = 100;
/** Bounds the space of a step whose runs all lack different files, as a multiple of `keep`. */
const WHOLE_RUNS_FACTOR = 3;

/**
 * Whether `count` of the retained newer runs can replace a run.
 *
 * Runs are compared as a whole, because their files may belong together. With ten optional
 * patterns, that would retain hundreds of combinations. Past a bound, each pattern is therefore
 * compared separately. For example, a run with `a` and a run with `b` then displace one with both.
 * The last run with `a` is never displaced by runs without it.
 */
export function isDisplaced(
  gaps: ArtifactGaps,
  newer: readonly ArtifactGaps[],
  count: number,
): boolean {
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
export function artifactGaps(view: ClusterView, jobs: readonly Job[]): ArtifactGaps | undefined {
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
    for (const pattern of missingPatterns(task))
      counts.set(pattern, (counts.get(pattern) ?? 0) + 1);
  }
  return new Map(counts.entries().map(([key, count]) => [key, count / tasks.length]));
}

const missingPatterns = ({ run }: Job): readonly string[] =>
  run?.detail ? MISSING.flatMap((kind) => namesInNote(run.detail, kind)?.split(", ") ?? []) : [];

function lackOfContent(view: ClusterView, { id, run }: Job): number {
  const files = run?.attempt ? view.blobs.of(attemptId(id, run.attempt), "files") : undefined;
  return files === undefined ? UNKNOWN_SHARE : Number(files.sizeBytes < CONTENT_BYTES_MIN);
}
