import { assert } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job, JobState } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { elementId, indexesOf } from "../jobs/element-id.ts";
import type { Elements } from "../jobs/job-fields.ts";
import { isRecomputation, type Run, type Shape, shapeOf } from "./run.ts";
import { NO_ELEMENTS } from "./run-record.ts";

type Progress = Elements & { readonly total: number };

/** The states of elements that have a rerun, which each new state counts again. */
const finishedElements = new WeakMap<Run, Map<number, JobState>>();

/**
 * A full run, and the later runs that amend it: reruns of some elements, and recomputations. Each
 * method takes time proportional to the rerun elements, not to the array. Valid for one state, or
 * until a job is deleted if all of its runs have finished.
 */
export class Generation {
  readonly full: Run;
  /** Oldest first, beginning with `full`. */
  readonly runs: readonly Run[];
  readonly #view: ClusterView;
  /** By index, the reruns among the first `#indexedCount` runs. */
  #reruns: ReadonlyMap<number, readonly Run[]> | undefined;
  #indexedCount = 1;
  #selected: ReadonlySet<number> | null = null;
  #progress: Progress | null = null;
  #sources: readonly Run[] | null = null;
  #isComplete: boolean | null = null;

  /** `start` has the first of these runs, which then need not be indexed again. */
  constructor(view: ClusterView, runs: readonly Run[], start?: Generation) {
    const [full] = runs;
    assert(full !== undefined, "a generation has a full run");
    this.#view = view;
    this.full = full;
    this.runs = runs;
    if (start === undefined) return;
    this.#reruns = start.#reruns;
    this.#indexedCount = start.#indexedCount;
  }

  /** The runs that are stored. */
  get jobs(): readonly Job[] {
    return this.runs.flatMap(({ job }) => job ?? []);
  }

  /** The run that stands for all: the newest, and an unfinished one before any other. */
  get latest(): Run {
    return this.runs.findLast((run) => !isJobFinished(run)) ?? this.runs.at(-1) ?? this.full;
  }

  /** The job that is shown for all: `latest`, or else the newest one that is stored. */
  get job(): Job | undefined {
    return this.latest.job ?? this.runs.findLast(({ job }) => job !== undefined)?.job;
  }

  /** Null for a single job. Without a record of the full run, its partial reruns have the size. */
  get shape(): Shape | null {
    const own = shapeOf(this.full);
    if (own !== null || this.full.job !== undefined) return own;
    const count = shapeOf(this.runs.at(-1) ?? this.full)?.count;
    return count === undefined ? null : { count, only: [] };
  }

  /** In ascending order. A rerun can add to the elements that the user selected with `only`. */
  get indexes(): readonly number[] {
    const { shape } = this;
    if (shape === null) return [];
    if (shape.only.length === 0) return indexesOf(shape);
    return [...new Set([...shape.only, ...this.#rerunsByIndex().keys()])].sort((a, b) => a - b);
  }

  /** The state that one run with the latest of each element would have. */
  get state(): JobState {
    const { latest } = this;
    if (this.runs.length === 1 || !isJobFinished(latest) || !this.shape) return latest.state;
    const { total, completed, failed } = this.progress;
    if (completed === total) return "completed";
    return failed > 0 || latest.state === "failed" ? "failed" : "cancelled";
  }

  /** Counts the latest run of each element. */
  get progress(): Progress {
    this.#progress ??= this.#count();
    return this.#progress;
  }

  /** Whether each element has completed in some finished run, so that dependents can use it. */
  get isComplete(): boolean {
    this.#isComplete ??= this.#hasNoGap((index) => this.completedRunWith(index) !== undefined);
    return this.#isComplete;
  }

  /** Whether it is complete, or will be if its unfinished runs complete. */
  get mayComplete(): boolean {
    if (!isJobFinished(this.full) || this.isComplete) return true;
    const isAwaited = (index: number): boolean =>
      this.#runsWith(index).some((run) => !isJobFinished(run) && !this.#hasFailed(index, run));
    return this.#hasNoGap((index) => isAwaited(index) || !!this.completedRunWith(index));
  }

  /** The runs that did the latest work on some element. A recomputation only repeats such work. */
  get sources(): readonly Run[] {
    this.#sources ??= this.runs.length === 1 ? this.runs : this.#findSources();
    return this.#sources;
  }

  #findSources(): readonly Run[] {
    const latest = [...this.#rerunsByIndex().values()].flatMap(
      (runs) => runs.findLast((run) => !isRecomputation(run)) ?? [],
    );
    const isReplaced = latest.length > 0 && latest.length === this.progress.total;
    return [...new Set(isReplaced ? latest : [this.full, ...latest])];
  }

  /** Whether a finished run has the latest run of an element that did not complete. */
  holdsFailure(run: Run): boolean {
    if (!this.runs.includes(run) || run.state === "completed") return false;
    if (this.runs.length === 1 || this.shape === null) return run === this.latest;
    const isOpen = (index: number): boolean => this.elementState(index, run) !== "completed";
    if (run !== this.full) {
      return shapeOf(run)?.only.some((i) => this.runWith(i) === run && isOpen(i)) ?? false;
    }
    const { total, completed } = this.#countFull();
    const rerun = [...this.#rerunsByIndex().keys()].filter((index) => this.#isInFull(index));
    // Reading the elements is slow, and needless while there are more failures than reruns.
    if (total - completed > rerun.length) return true;
    return total - completed > rerun.filter((i) => this.runWith(i) !== run && isOpen(i)).length;
  }

  /** The run that has the latest run of an element. */
  runWith(index: number): Run {
    let latest = this.full;
    for (const run of this.#runsWith(index)) {
      if (!isRecomputation(run) || this.elementState(index, latest) === "completed") latest = run;
    }
    return latest;
  }

  /** The newest finished run in which an element completed. */
  completedRunWith(index: number): Run | undefined {
    const hasCompleted = (run: Run): boolean =>
      isJobFinished(run) && this.elementState(index, run) === "completed";
    const rerun = this.#runsWith(index).findLast(hasCompleted);
    return rerun ?? (this.#isInFull(index) && hasCompleted(this.full) ? this.full : undefined);
  }

  /** Undefined if the element was never created, or was deleted long ago. */
  elementState(index: number, run: Run = this.runWith(index)): JobState | undefined {
    if (run.state === "completed") return "completed";
    const known = finishedElements.get(run)?.get(index);
    if (known !== undefined) return known;
    const view = this.#view;
    const element = view.element(run.id, index) ?? view.expired(elementId(run.id, index));
    if (element !== undefined && isJobFinished(element) && this.#runsWith(index).length > 0) {
      finishedElements.set(run, (finishedElements.get(run) ?? new Map()).set(index, element.state));
    }
    return element?.state;
  }

  /** For each index, the stored element of the newest run in `ids` that has created one. */
  *newestElements(ids?: ReadonlySet<JobId>): Iterable<Job> {
    const seen = new Set<number>();
    for (const run of this.runs.filter(({ id }) => ids?.has(id) ?? true).reverse()) {
      for (const index of createdIndexes(run)) {
        const element = seen.has(index) ? undefined : this.#view.element(run.id, index);
        seen.add(index);
        if (element !== undefined) yield element;
      }
    }
  }

  /** The element that the given run's element with this index replaces. */
  elementBefore(runId: JobId, index: number): Job | undefined {
    const runs = [this.full, ...this.#runsWith(index)];
    const before = runs[runs.findIndex(({ id }) => id === runId) - 1];
    return before && this.#view.element(before.id, index);
  }

  #runsWith(index: number): readonly Run[] {
    return this.#rerunsByIndex().get(index) ?? NO_RUNS;
  }

  #rerunsByIndex(): ReadonlyMap<number, readonly Run[]> {
    if (this.#reruns && this.#indexedCount === this.runs.length) return this.#reruns;
    const byIndex = new Map(this.#reruns);
    const added = new Map<number, Run[]>();
    for (const run of this.runs.slice(this.#indexedCount)) {
      for (const index of shapeOf(run)?.only ?? []) {
        if (added.get(index)?.push(run) !== undefined) continue;
        const runs = [...(byIndex.get(index) ?? NO_RUNS), run];
        added.set(index, runs);
        byIndex.set(index, runs);
      }
    }
    this.#reruns = byIndex;
    this.#indexedCount = this.runs.length;
    return byIndex;
  }

  #isInFull(index: number): boolean {
    this.#selected ??= new Set(this.shape?.only);
    return this.#selected.size === 0 || this.#selected.has(index);
  }

  #hasFailed(index: number, run: Run): boolean {
    const state = this.elementState(index, run);
    return state === "failed" || state === "cancelled";
  }

  #hasNoGap(isFilled: (index: number) => boolean): boolean {
    if (this.full.state === "completed") return true;
    if (this.runs.length === 1 || this.shape === null || !isJobFinished(this.full)) return false;
    const { total, completed } = this.#countFull();
    const filled = [...this.#rerunsByIndex().keys()]
      .filter((index) => this.#isInFull(index))
      .filter((index) => this.elementState(index, this.full) !== "completed" && isFilled(index));
    return completed + filled.length >= total;
  }

  #countFull(): Progress {
    const { shape, full } = this;
    const total = shape === null ? 0 : shape.only.length || shape.count;
    if (!full.lacksRecord || shape === null) return { total, ...(full.elements ?? NO_ELEMENTS) };
    const states = indexesOf(shape).flatMap((index) => this.elementState(index, full) ?? []);
    const count = (state: JobState): number => states.filter((one) => one === state).length;
    const [completed, failed, cancelled] = [
      count("completed"),
      count("failed"),
      count("cancelled"),
    ];
    return { total, created: states.length, completed, failed, cancelled };
  }

  #count(): Progress {
    const counts = { ...this.#countFull() };
    const add = (state: JobState | undefined, amount: number): void => {
      if (state !== undefined) counts.created += amount;
      if (state === "completed" || state === "failed" || state === "cancelled") {
        counts[state] += amount;
      }
    };
    for (const index of this.#rerunsByIndex().keys()) {
      if (this.#isInFull(index)) add(this.elementState(index, this.full), -1);
      else counts.total += 1;
      add(this.elementState(index), 1);
    }
    const { total, created, completed } = counts;
    return { ...counts, created: Math.min(created, total), completed: Math.min(completed, total) };
  }
}

const NO_RUNS: readonly Run[] = [];

function createdIndexes(run: Run): readonly number[] {
  const shape = run.elements === null ? null : shapeOf(run);
  return shape === null ? [] : indexesOf(shape).slice(0, run.elements?.created);
}
