import type { ArrayProgress } from "../../../proto/gen/nl/v1/jobs.ts";
import { expiredElement } from "../../state/arrays/displaced-elements.ts";
import { indexesOf } from "../../state/arrays/element-id.ts";
import type { ClusterView, Job, JobState } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

/** The last full run of a job and, for an array, the later reruns of some of its elements. */
export class CurrentRuns {
  readonly full: Job;
  /** Oldest first. */
  readonly all: readonly Job[];
  readonly #view: ClusterView;
  #byIndex: ReadonlyMap<number, Job> | null = null;
  #progress: ArrayProgress | null = null;

  constructor(view: ClusterView, full: Job, parts: readonly Job[]) {
    this.#view = view;
    this.full = full;
    this.all = [full, ...parts];
  }

  /** The run that stands for all: the newest, and an unfinished one before any other. */
  get latest(): Job {
    return this.all.findLast((run) => !isJobFinished(run)) ?? this.all.at(-1) ?? this.full;
  }

  /** The state that one run with the latest of each element would have. */
  get state(): JobState {
    const { latest } = this;
    if (this.all.length === 1 || !isJobFinished(latest)) return latest.state;
    const { total, completed, failed } = this.progress;
    if (completed === total) return "completed";
    return failed > 0 || latest.state === "failed" ? "failed" : "cancelled";
  }

  /** Counts the latest run of each element, in time proportional to the rerun elements. */
  get progress(): ArrayProgress {
    this.#progress ??= this.#count();
    return this.#progress;
  }

  /** The array that has the latest run of an element. */
  runWith(index: number): Job {
    return this.#rerunIndexes().get(index) ?? this.full;
  }

  /** Undefined if the element was never created, or was deleted long ago. */
  elementState(index: number, run: Job = this.runWith(index)): JobState | undefined {
    if (run.state === "completed") return "completed";
    return (this.#view.element(run.id, index) ?? expiredElement(this.#view, run, index))?.state;
  }

  #rerunIndexes(): ReadonlyMap<number, Job> {
    this.#byIndex ??= new Map(
      this.all
        .slice(1)
        .flatMap((run) => (specOf(run.spec).array?.only ?? []).map((i) => [i, run] as const)),
    );
    return this.#byIndex;
  }

  #count(): ArrayProgress {
    const { array } = specOf(this.full.spec);
    const own = new Set(array?.only);
    let total = own.size || (array?.count ?? 0);
    const { completed = 0, failed = 0, cancelled = 0 } = this.full.links?.elements ?? {};
    const counts = { completed, failed, cancelled };
    const add = (state: JobState | undefined, amount: number): void => {
      if (state === "completed" || state === "failed" || state === "cancelled") {
        counts[state] += amount;
      }
    };
    let created = this.full.links?.elements?.created ?? 0;
    for (const index of this.#rerunIndexes().keys()) {
      const isShared = own.size === 0 ? index < (array?.count ?? 0) : own.has(index);
      const before = isShared ? this.elementState(index, this.full) : undefined;
      const now = this.elementState(index);
      if (!isShared) total += 1;
      created += Number(now !== undefined) - Number(before !== undefined);
      add(before, -1);
      add(now, 1);
    }
    return { total, created: Math.min(created, total), ...counts };
  }
}

/** For each index, the element of the newest run that has created one. `runs` is oldest first. */
export function* newestElements(view: ClusterView, runs: readonly Job[]): Iterable<Job> {
  const seen = new Set<number>();
  for (const run of runs.toReversed()) {
    for (const index of createdIndexes(run)) {
      const element = seen.has(index) ? undefined : view.element(run.id, index);
      seen.add(index);
      if (element !== undefined) yield element;
    }
  }
}

function createdIndexes({ spec, links }: Job): readonly number[] {
  const array = links?.elements ? specOf(spec).array : null;
  return array === null ? [] : indexesOf(array).slice(0, links?.elements?.created);
}
