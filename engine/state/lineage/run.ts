import type { Index, JobId } from "../../model/ids.ts";
import type { ArraySpec } from "../../model/job-spec.ts";
import type { ClusterView, Job, JobState } from "../cluster-state.ts";
import { hasExitedEmpty } from "../flows/skip-step.ts";
import type { Elements } from "../jobs/job-fields.ts";
import { isSkipped } from "../jobs/job-kinds.ts";
import type { RerunCause } from "../jobs/rerun-fields.ts";
import { specOf } from "../jobs/spec-of.ts";

/** One run of a job, whether it is stored or has been deleted. An element is part of its array's. */
export type Run = {
  readonly id: JobId;
  /** Undefined if it has been deleted. */
  readonly job: Job | undefined;
  readonly state: JobState;
  readonly isSkipped: boolean;
  /** It was skipped because it exited with its `empty_on_exit`. */
  readonly isEmpty: boolean;
  /** Its position in submission order. */
  readonly order: number;
  /** The log index at which it finished; 0 if that is no longer known. */
  readonly endedIndex: number;
  readonly followedIndex: Index | undefined;
  readonly cause: RerunCause | undefined;
  /** The flow that it was submitted with, or empty. */
  readonly flow: string;
  readonly isScheduled: boolean;
  /** It was deleted below `LINEAGE_LEVEL`, or while no rerun concerned it. */
  readonly lacksRecord: boolean;
  readonly elements: Elements | null;
  /** It is a rerun of some elements of an array. */
  readonly isPartial: boolean;
  /** Of a deleted array; see `shapeOf`. */
  readonly shape: Shape | null;
};

export type Shape = Pick<ArraySpec, "count" | "only">;

/** A job without any record finished long ago. Its files count as deleted, so no job misses them. */
export function runOf(view: ClusterView, id: JobId): Run {
  const job = view.jobs.get(id);
  if (job !== undefined) return storedRun(view, job);
  const expired = view.expired(id);
  const record = expired?.run;
  return {
    id,
    job,
    state: expired?.state ?? "completed",
    isSkipped: expired !== undefined && isSkipped(expired),
    isEmpty: hasExitedEmpty(view, id),
    order: expired?.ordinal ?? -1,
    endedIndex: record?.endedIndex ?? 0,
    followedIndex: record?.followedIndex ?? undefined,
    cause: record?.cause || undefined,
    flow: record?.flow ?? "",
    isScheduled: record?.isScheduled ?? false,
    lacksRecord: record === undefined,
    elements: record?.count ? record.elements : null,
    isPartial: expired?.link?.isPartial ?? false,
    shape: record?.count ? record : null,
  };
}

function storedRun(view: ClusterView, job: Job): Run {
  const { id, state, links, spec } = job;
  return {
    id,
    job,
    state,
    isSkipped: isSkipped(job),
    isEmpty: isSkipped(job) && hasExitedEmpty(view, id),
    order: view.orderOf(id),
    endedIndex: job.updatedIndex,
    followedIndex: job.followedIndex,
    cause: job.rerunCause,
    flow: links?.flow ?? "",
    isScheduled: job.scheduled !== null,
    lacksRecord: false,
    elements: links?.elements ?? null,
    isPartial: isRerun(job) && spec.relates && (specOf(spec).array?.only.length ?? 0) > 0,
    shape: null,
  };
}

/** The elements that a run has. Null for a single job, and for a deleted run without a record. */
export const shapeOf = (run: Run): Shape | null => arrayOf(run) ?? run.shape;

export const arrayOf = ({ job }: Run): ArraySpec | null =>
  job?.spec.relates ? specOf(job.spec).array : null;

/** It only computes lost files again, and so replaces nothing. */
export const isRecomputation = ({ cause }: Run): boolean => cause === "lost-files";

export const isRerun = ({ links }: Job): boolean => Boolean(links?.rerunOf);
