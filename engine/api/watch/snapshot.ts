import type { WatchSnapshot } from "../../../proto/gen/nl/v1/watch.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { ClusterView, Job, JobCounts } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { ownRuns } from "../../state/lineage/latest-runs.ts";
import { FRAME_ROWS_MAX, jobRow, nodeRow, type RowSource, SharedFrame } from "./frames.ts";
import { isVisible, type WatchFilter } from "./pending-changes.ts";
import type { Revision } from "./revision.ts";
import { WatchedRuns } from "./watched-runs.ts";

/** Maximum unfinished jobs in a snapshot; a client gets more through ListJobs. */
const UNFINISHED_MAX = 10_000;
const FINISHED_DEFAULT = 1_000;
const FINISHED_MAX = 10_000;
/** Rows looked at to find the finished ones. */
const SCAN_MAX = 50_000;

/**
 * A snapshot on its way to one reader: the ids are chosen at once, the rows read frame by frame as
 * the reader takes them. What changes meanwhile follows as a delta.
 */
export class SnapshotWalk {
  readonly #jobs: readonly JobId[];
  readonly #nodes: readonly NodeId[];
  readonly #revision: Revision;
  readonly #total: number;
  #sentJobs = 0;
  #sentNodes = 0;
  #isDone = false;

  constructor(options: {
    readonly view: ClusterView;
    readonly filter: WatchFilter;
    readonly finishedLimit: number;
    readonly revision: Revision;
  }) {
    const { view, filter } = options;
    this.#revision = options.revision;
    this.#total = totalOf(view, filter);
    this.#nodes = filter.nodes ? [...view.nodes.keys()] : [];
    this.#jobs = filter.jobs ? chooseJobs(view, filter, options.finishedLimit) : [];
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  next(source: RowSource): SharedFrame {
    const value: WatchSnapshot = {
      jobs: [],
      nodes: [],
      done: false,
      totalJobs: this.#total,
    };
    for (const nodeId of this.#nodes.slice(this.#sentNodes, this.#sentNodes + FRAME_ROWS_MAX)) {
      const row = nodeRow(source, nodeId);
      if (row !== undefined) value.nodes.push(row);
      this.#sentNodes += 1;
    }
    const remaining = FRAME_ROWS_MAX - value.nodes.length;
    for (const jobId of this.#jobs.slice(this.#sentJobs, this.#sentJobs + remaining)) {
      const job = source.view.jobs.get(jobId);
      if (job !== undefined) value.jobs.push(jobRow(source, job));
      this.#sentJobs += 1;
    }
    this.#isDone = this.#sentNodes === this.#nodes.length && this.#sentJobs === this.#jobs.length;
    value.done = this.#isDone;
    return new SharedFrame({ $case: "snapshot", value }, this.#isDone ? this.#revision : null);
  }
}

/** How many jobs there are, of which the newest are sent. */
function totalOf(view: ClusterView, { array, wholeArrays }: WatchFilter): number {
  if (array !== null) return view.jobs.get(array)?.links?.elements?.created ?? 0;
  return wholeArrays ? view.jobs.size - sumOf(view.elementCounts) : view.jobs.size;
}

const sumOf = (counts: JobCounts): number => Object.values(counts).reduce((sum, n) => sum + n, 0);

/** All unfinished jobs, up to a limit, and the newest finished ones. */
function chooseJobs(
  view: ClusterView,
  filter: WatchFilter,
  finishedLimit: number,
): readonly JobId[] {
  const { jobId, array } = filter;
  if (jobId !== null) return [jobId];
  const limit = Math.min(finishedLimit || FINISHED_DEFAULT, FINISHED_MAX);
  if (array !== null) return firstElementIds(view, new WatchedRuns(view, filter).arrays, limit);
  const chosen = new Set<JobId>();
  const choose = (job: Job | undefined): void => {
    if (job === undefined) return;
    if (isVisible(filter, job)) chosen.add(job.id);
    // No node runs an array itself: it is found by its elements.
    if (job.links !== null && job.links.array !== "") chosen.add(job.links.array);
  };
  for (const job of unfinished(view)) {
    if (chosen.size >= UNFINISHED_MAX) break;
    choose(job);
  }
  const full = chosen.size + limit;
  for (const job of Iterator.from(view.newestFirst()).take(SCAN_MAX).filter(isJobFinished)) {
    if (chosen.size >= full) break;
    choose(job);
  }
  return [...chosen];
}

function* unfinished(view: ClusterView): Iterable<Job | undefined> {
  for (const nodeId of view.nodes.keys()) {
    for (const attempt of view.liveAttempts(nodeId)) yield view.jobs.get(attempt.jobId);
  }
  yield* view.pending();
}

/** The newest element of each index. If there are too many, failed and unfinished ones are kept. */
function firstElementIds(view: ClusterView, arrays: ReadonlySet<JobId>, limit: number): JobId[] {
  const [job] = [...arrays].flatMap((id) => view.jobs.get(id) ?? []);
  if (job === undefined) return [];
  const [first, others]: [JobId[], JobId[]] = [[], []];
  for (const element of ownRuns(view, job).newestElements(arrays)) {
    const isFirst = element.state === "failed" || !isJobFinished(element);
    (isFirst ? first : others).push(element.id);
  }
  return [...first, ...others].slice(0, limit);
}
