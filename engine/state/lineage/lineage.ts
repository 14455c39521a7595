import { assert } from "../../lib/assert.ts";
import { isListedAtStart } from "../../model/job-fields/items-from.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { Generation } from "./generation.ts";
import { arrayOf, isRecomputation, type Run, runOf, shapeOf } from "./run.ts";

/** A run with its position in a lineage. */
export type Member = Run & {
  readonly lineage: Lineage;
  /** The run that it repeats. Null for a first run. */
  readonly earlier: Member | null;
  /** The job of a flow that it is or repeats; outside a flow, the first run. */
  readonly step: Run;
  /** The runs of its generation, including those that do not count. */
  readonly siblings: readonly Member[];
};

type Test = (run: Member) => boolean;

type Search = {
  readonly named: Member;
  readonly isVisible: Test;
  readonly upTo: Member | undefined;
};

const always: Test = () => true;

/**
 * A job and its reruns, in submission order. A full run starts a generation, and a partial run
 * amends the newest one. Two questions exist: what is `latest`, to show and to resume, and what is
 * `usable` as an input. Only its `Family` changes it.
 */
export class Lineage {
  /** Includes deleted runs. */
  readonly runs: readonly Member[];
  /** The flow that its run began with, or empty. */
  readonly firstFlow: string;
  readonly #view: ClusterView;
  readonly #runs: Member[] = [];
  readonly #groups: Member[][] = [];
  #unfinished: Member[] = [];
  readonly #generations = new Map<readonly Member[], Generation>();
  /** The last one of each group in which all runs had finished. Only a deletion changes it. */
  readonly #finished = new Map<readonly Member[], Generation>();
  /** For each run, the number of generations once it had been submitted. */
  readonly #groupCounts = new Map<Run, number>();
  /** A job has been rerun in full by itself, possibly after a later flow. */
  #hasLateGroups = false;
  #hasWork = false;

  constructor(view: ClusterView, firstFlow: string) {
    this.#view = view;
    this.firstFlow = firstFlow;
    this.runs = this.#runs;
  }

  add(run: Run, earlier: Member | null): Member {
    assert(run.order >= (this.#runs.at(-1)?.order ?? -2), "runs are added in submission order");
    const isFirst = earlier?.lineage !== this;
    assert(isFirst === (this.#runs.length === 0), "only the first run repeats another lineage");
    const siblings = (isFirst ? undefined : this.#amended(run, earlier)) ?? [];
    const step = isFirst || run.flow !== "" ? run : earlier.step;
    // The run was created for this lineage, and copying it would double the time of a long one.
    const member = Object.assign(run, { lineage: this, earlier, step, siblings });
    if (siblings.push(member) === 1) this.#groups.push(siblings);
    this.#groupCounts.set(run, this.#groups.length);
    this.#hasLateGroups ||= siblings.length === 1 && step !== run;
    this.#runs.push(member);
    this.#noteProgress(member);
    return member;
  }

  /** Rereads the unfinished runs. Returns false if one has a new spec, which can regroup them. */
  catchUp(): boolean {
    const unfinished = this.#unfinished;
    if (unfinished.some(({ id, job }) => this.#view.jobs.get(id)?.spec !== job?.spec)) return false;
    this.#generations.clear();
    this.#unfinished = [];
    for (const run of unfinished) this.#noteProgress(Object.assign(run, runOf(this.#view, run.id)));
    return true;
  }

  get first(): Member {
    const [first] = this.#runs;
    assert(first !== undefined, "a lineage has a run");
    return first;
  }

  get jobs(): readonly Job[] {
    return this.#runs.flatMap(({ job }) => job ?? []);
  }

  /** Includes recomputations. */
  get unfinished(): readonly Member[] {
    return this.#unfinished;
  }

  /** The unfinished runs that will replace another. */
  get unfinishedReruns(): readonly Member[] {
    return this.#unfinished.filter((run) => run !== this.first && !isRecomputation(run));
  }

  /** Whether any run or element has completed. */
  get hasWork(): boolean {
    return this.#hasWork;
  }

  /**
   * The newest generation, among the runs that `isVisible` accepts. With `upTo`, it must accept no
   * job of a later flow, which spares a list of flows a search through all of them for each.
   */
  latest(isVisible: Test = always, upTo?: Member): Generation {
    const counts = (run: Member): boolean => isVisible(run) && !isForgotten(run);
    for (let position = this.#groupCount(upTo) - 1; position > 0; position--) {
      const group = this.#groups[position] as readonly Member[];
      if (isVisible(fullOf(group)) && group.some(counts)) return this.#generation(group, isVisible);
    }
    return this.#generation(this.first.siblings, isVisible);
  }

  /** The generation that a run belongs to. */
  generationOf({ siblings }: Member): Generation {
    return this.#generation(siblings, always);
  }

  /**
   * The newest complete generation, but none before that of `named`: a job that waits for a run
   * never receives what that run has replaced.
   */
  usable(named: Member, isVisible: Test = always, upTo?: Member): Generation | undefined {
    return this.#newest({ named, isVisible, upTo }, ({ isComplete }) => isComplete);
  }

  /** Like `usable`, with another test. All generations are since a run of an earlier lineage. */
  newestSince(run: Member, suits: (one: Generation) => boolean): Generation | undefined {
    const named = run.lineage === this ? run : this.first;
    return this.#newest({ named, isVisible: always, upTo: undefined }, suits);
  }

  /** The generation that a rerun of the failed elements would amend, if it repeats this run. */
  repairedBy(run: Member): Generation {
    const [own, latest] = [this.generationOf(run), this.latest()];
    if (own.full === latest.full) return latest;
    const differs = (index: number): boolean =>
      !hasSameElements(run, latest.full, [index]) || !hasSameElements(latest.full, run, [index]);
    const hasOtherFailure = (runs: Generation): boolean =>
      runs.indexes.some((index) => differs(index) && runs.elementState(index) !== "completed");
    return [own, latest].some(hasOtherFailure) ? own : latest;
  }

  #noteProgress(run: Member): void {
    this.#hasWork ||= run.state === "completed" || (run.elements?.completed ?? 0) > 0;
    if (!isJobFinished(run)) this.#unfinished.push(run);
  }

  #groupCount(upTo: Member | undefined): number {
    const count = upTo && !this.#hasLateGroups ? this.#groupCounts.get(upTo) : undefined;
    return count ?? this.#groups.length;
  }

  #newest({ named, isVisible, upTo }: Search, suits: (one: Generation) => boolean) {
    for (let position = this.#groupCount(upTo) - 1; position >= 0; position--) {
      const group = this.#groups[position] as readonly Member[];
      const full = fullOf(group);
      const isNamed = group === named.siblings;
      const hasFailed = group.length === 1 && isJobFinished(full) && full.state !== "completed";
      // The partial reruns of a forgotten run are of no use without it.
      if (!hasFailed && isVisible(full) && (isNamed || !isForgotten(full))) {
        const generation = this.#generation(group, isVisible);
        if (suits(generation)) return generation;
      }
      if (isNamed) break;
    }
    return undefined;
  }

  #generation(group: readonly Member[], isVisible: Test): Generation {
    const isWhole = isVisible === always || group.every(isVisible);
    const known = isWhole ? this.#generations.get(group) : undefined;
    if (known !== undefined) return known;
    const amends = (run: Member): boolean =>
      isVisible(run) && !isForgotten(run) && (!isRecomputation(run) || run.state === "completed");
    const runs = group.filter((run, position) => position === 0 || amends(run));
    const last = this.#finished.get(group);
    const start = last?.runs.every((run, position) => run === runs[position]) ? last : undefined;
    const generation =
      start?.runs.length === runs.length ? start : new Generation(this.#view, runs, start);
    if (runs.length > 1 && runs.every(isJobFinished)) this.#finished.set(group, generation);
    if (isWhole) this.#generations.set(group, generation);
    return generation;
  }

  /** The generation that a rerun amends. Undefined if it starts one. */
  #amended(run: Run, earlier: Member): Member[] | undefined {
    const source = earlier.siblings as Member[];
    if (isRecomputation(run)) return source;
    if (!run.isPartial || isSameSelection(run, fullOf(source))) return undefined;
    const newest = this.#groups.findLast((runs) => runs === source || !isForgotten(fullOf(runs)));
    if (newest !== undefined && hasSameElements(run, fullOf(newest))) return newest;
    // A user can correct an item, but a list that was read is part of its generation.
    const array = arrayOf(run);
    if (array === null || !isListedAtStart(array) || !fullOf(source).job) return source;
    return this.#groups.findLast((runs) => hasSameElements(run, fullOf(runs))) ?? [fullOf(source)];
  }
}

/**
 * A deleted run no longer counts, except in a flow or a schedule. There, deleting a job changes no
 * outcome, and no job receives older files in its place.
 */
export const isForgotten = ({ job, lacksRecord, step, isScheduled }: Member): boolean =>
  job === undefined && (lacksRecord || (step.flow === "" && !isScheduled));

const fullOf = (group: readonly Member[]): Member => group[0] as Member;

/** A full rerun of an array that the user limited with `only` has that limit too. */
function isSameSelection(run: Run, full: Run): boolean {
  const [own = [], first = []] = [shapeOf(run)?.only, shapeOf(full)?.only];
  return own.length > 0 && own.length === first.length && own.every((one, i) => one === first[i]);
}

/** A full rerun may have fewer elements or other items, and an index then means something else. */
export function hasSameElements(part: Run, full: Run, only = shapeOf(part)?.only ?? []): boolean {
  const count = shapeOf(full)?.count ?? 0;
  if (only.some((index) => index >= count)) return false;
  const [own, other] = [arrayOf(part), arrayOf(full)];
  if (own === null || other === null) return true;
  const isSameSource = isListedAtStart(own) || own.itemsHash === other.itemsHash;
  return isSameSource && only.every((index) => own.items[index] === other.items[index]);
}
