/**
 * The rules of reruns, without ids, links or any code of nl. A run of a flow is one list of work in
 * the order of submission. A single job is an array with the one index 0.
 */

export type Step = {
  readonly name: string;
  readonly size: number;
  readonly isArray: boolean;
  readonly after: readonly { readonly step: Step; readonly when: "success" | "any" | "failure" }[];
  readonly isFinally: boolean;
  readonly mayFail: boolean;
  readonly isGate: boolean;
};

/** `held-back`: skipped because of a failure. `skipped`: not needed. */
export type End = "completed" | "failed" | "cancelled" | "held-back" | "skipped";

/** One submission of a step, or of some of its elements. Times are ticks of one clock. */
export type Work = {
  readonly step: Step;
  readonly indexes: readonly number[];
  readonly isFull: boolean;
  readonly isOfFlow: boolean;
  readonly isForced: boolean;
  readonly version: number;
  readonly submittedAt: number;
  /** For each dependency, the oldest generation that it accepts. */
  readonly awaits: ReadonlyMap<Step, number>;
  tookInputsAt?: number;
  isApproved?: boolean;
  endedAt?: number;
  end?: End;
  readonly elements: Map<number, End>;
};

export type Selection = { readonly failed?: boolean; readonly from?: Step; readonly only?: Step };

type Generation = readonly Work[];

export const indexesOf = ({ size }: Step): number[] => [...Array(size).keys()];
const hasEnded = ({ end }: Work): boolean => end !== undefined;
const isDone = (work: Work | undefined, i: number): boolean =>
  work?.elements.get(i) === "completed";
const isUnsuccessful = (end: End | undefined): boolean =>
  end === "failed" || end === "cancelled" || end === "held-back";
const required = ({ after }: Step): readonly Step[] =>
  after.flatMap(({ step, when }) => (when === "success" ? step : []));

export const latestIn = (generation: Generation, index: number): Work | undefined =>
  generation.findLast(({ indexes }) => indexes.includes(index));

const doneIn = (generation: Generation, index: number): Work | undefined =>
  generation.findLast((work) => hasEnded(work) && isDone(work, index));

const isComplete = (generation: Generation, step: Step): boolean =>
  generation[0]?.end !== undefined && indexesOf(step).every((i) => doneIn(generation, i));

function mayComplete(generation: Generation, step: Step): boolean {
  const isAwaited = (work: Work, i: number): boolean =>
    !hasEnded(work) && work.indexes.includes(i) && !isUnsuccessful(work.elements.get(i));
  const mayFill = (i: number) => doneIn(generation, i) || generation.some((w) => isAwaited(w, i));
  return generation[0]?.end === undefined || indexesOf(step).every(mayFill);
}

export class ModelRun {
  readonly steps: readonly Step[];
  readonly works: Work[] = [];
  hasTimedOut = false;

  constructor(steps: readonly Step[]) {
    this.steps = steps;
  }

  of = (step: Step): readonly Work[] => this.works.filter((work) => work.step === step);
  ownWork = (step: Step): Work => this.of(step).findLast(({ isOfFlow }) => isOfFlow) as Work;
  reruns = (step: Step): readonly Work[] =>
    this.of(step).filter((w) => !w.isOfFlow && !hasEnded(w));
  isInProgress = (): boolean => this.works.some((work) => work.isOfFlow && !hasEnded(work));

  generations(step: Step): readonly Generation[] {
    const all: Work[][] = [];
    for (const work of this.of(step)) {
      if (work.isFull) all.push([]);
      all.at(-1)?.push(work);
    }
    return all;
  }

  latest = (step: Step): Generation => this.generations(step).at(-1) ?? [];

  /** The latest generation without the reruns that have not ended. */
  settled(step: Step): Generation {
    const counts = (work: Work): boolean => hasEnded(work) || work.isOfFlow;
    return (
      this.generations(step)
        .findLast(([full]) => full && counts(full))
        ?.filter(counts) ?? []
    );
  }

  /** Undefined while the flow's own work for the step has not ended. */
  status(step: Step): End | undefined {
    if (!hasEnded(this.ownWork(step))) return undefined;
    const works = this.settled(step);
    if (works.length === 1) return works[0]?.end;
    const ends = indexesOf(step).map((i) => latestIn(works, i)?.elements.get(i));
    if (ends.every((end) => end === "completed")) return "completed";
    const { end } = this.ownWork(step);
    if (works.includes(this.ownWork(step)) && works.at(-1) === this.ownWork(step) && isSkip(end))
      return end;
    if (ends.includes("failed") || works.at(-1)?.end === "failed") return "failed";
    return isSkip(end) && works.includes(this.ownWork(step)) ? end : "cancelled";
  }

  /** For each element, the work that a job receives. Null if it gets only what happens to exist. */
  inputs(work: Work, dependency: Step): readonly Work[] | null {
    const generations = this.generations(dependency).slice(work.awaits.get(dependency));
    const usable = generations.findLast((one) => isComplete(one, dependency));
    return usable ? indexesOf(dependency).map((i) => doneIn(usable, i) as Work) : null;
  }

  /** What new work waits for. `repeated` is set for the rerun of a single job. */
  awaits(step: Step, repeated?: Work): ReadonlyMap<Step, number> {
    return new Map(
      step.after.map(({ step: dependency, when }) => {
        const all = this.generations(dependency);
        const best = all.findLastIndex((one) => mayComplete(one, dependency));
        const fallsBack =
          repeated &&
          when !== "failure" &&
          best >= (this.ownWork(step).awaits.get(dependency) ?? 0);
        return [dependency, fallsBack ? best : all.length - 1];
      }),
    );
  }

  followed = (step: Step): readonly Step[] =>
    this.steps.filter(
      (one) => (step.isFinally && !one.isFinally) || step.after.some((edge) => edge.step === one),
    );

  sources(step: Step): readonly Work[] {
    return indexesOf(step).flatMap((i) => latestIn(this.settled(step), i) ?? []);
  }

  hasMissed(work: Work, dependency: Step): boolean {
    const ended = this.generations(dependency).filter(([full]) => full && hasEnded(full));
    const usable = ended.findLast((one) => isComplete(one, dependency)) ?? [];
    const isNewer = (done: Work): boolean =>
      work.tookInputsAt === undefined || (done.isOfFlow && done.submittedAt <= work.submittedAt)
        ? done.submittedAt > work.submittedAt
        : (done.endedAt ?? 0) > work.tookInputsAt;
    const hasResult = (done: Work): boolean =>
      done.end === "completed" ||
      (hasEnded(done) && !done.isFull && done.indexes.some((i) => isDone(done, i)));
    return [...usable, ...(ended.at(-1) ?? [])].some((done) => hasResult(done) && isNewer(done));
  }

  outOfDate(step: Step): readonly Step[] {
    if (this.status(step) === undefined) return [];
    return this.followed(step).filter(
      (dependency) =>
        this.outOfDate(dependency).length > 0 ||
        this.sources(step).some((work) => this.hasMissed(work, dependency)),
    );
  }

  wasForced = (step: Step): boolean => this.sources(step).some(({ isForced }) => isForced);

  unmet = (step: Step): readonly Step[] =>
    required(step).filter((one) => this.status(one) !== "completed" || this.wasForced(one));

  /** Whether a rerun of the step alone would run it although a failure holds it back. */
  wouldForce(step: Step): boolean {
    const awaited = this.awaits(step, this.ownWork(step));
    return this.unmet(step).some((one) => {
      const works = this.generations(one)[awaited.get(one) ?? 0] ?? [];
      return !mayComplete(works, one) || indexesOf(one).some((i) => latestIn(works, i)?.isForced);
    });
  }

  /** Whether the step comes after an approval that was given for earlier work. */
  lacksApproval = (step: Step, isStarting = false): boolean =>
    required(step).some(
      (one) =>
        this.outOfDate(one).length > 0 &&
        (isStarting || this.reruns(one).length === 0) &&
        ((one.isGate && this.status(one) === "completed") || this.lacksApproval(one, isStarting)),
    );

  /** Whether an approval before the step is for earlier work, and a new one was not given. */
  isBehindLapsedApproval = (step: Step): boolean =>
    required(step).some((one) => {
      const approved = this.of(one).findLast((work) => work.isApproved && hasEnded(work));
      const hasLapsed =
        approved !== undefined &&
        approved !== this.settled(one)[0] &&
        this.followed(one).some(
          (before) => this.outOfDate(before).length > 0 || this.hasMissed(approved, before),
        );
      return hasLapsed || this.isBehindLapsedApproval(one);
    });

  get state(): "running" | "completed" | "failed" | "cancelled" {
    return this.works.every(hasEnded) ? this.outcome(this.steps) : "running";
  }

  outcome(steps: readonly Step[]): ModelRun["state"] {
    const some = (end: End | undefined) => steps.filter((step) => this.status(step) === end);
    if (some(undefined).length > 0) return "running";
    if (some("failed").some(({ mayFail }) => !mayFail)) return "failed";
    if (some("cancelled").length > 0) return this.hasTimedOut ? "failed" : "cancelled";
    const isRepaired = steps.some((step) => this.settled(step).at(-1) !== this.ownWork(step));
    const isDue = (step: Step): boolean =>
      this.wasForced(step) && this.outOfDate(step).length > 0 && this.unmet(step).length === 0;
    const isLeftOut = some("held-back").some((step) => !this.isExcused(step));
    return isLeftOut || steps.some(isDue) || (this.hasTimedOut && !isRepaired)
      ? "failed"
      : "completed";
  }

  /** Only failures that are allowed have held it back. */
  isExcused(step: Step): boolean {
    const causes = required(step).filter((one) => isUnsuccessful(this.status(one)));
    const isAllowed = (one: Step): boolean =>
      this.status(one) === "failed"
        ? one.mayFail
        : this.status(one) === "held-back" && this.isExcused(one);
    return causes.length > 0 && causes.every(isAllowed);
  }

  /** The elements that a rerun of the flow runs, by step. `changed` have a new definition. */
  plan({ failed, from, only }: Selection, changed: readonly Step[]): ReadonlyMap<Step, number[]> {
    if (only !== undefined) return new Map([[only, indexesOf(only)]]);
    const plan = new Map<Step, number[]>();
    for (const step of this.steps) {
      const isAffected = step.after.some(
        (one) => plan.has(one.step) || this.reruns(one.step).length,
      );
      if (
        isAffected ||
        step === from ||
        changed.includes(step) ||
        this.outOfDate(step).length > 0
      ) {
        plan.set(step, indexesOf(step));
      } else if (failed && isUnsuccessful(this.status(step))) {
        const works = this.settled(step);
        plan.set(
          step,
          indexesOf(step).filter((i) => !isDone(latestIn(works, i), i)),
        );
      }
    }
    const last = plan.size === 0 ? [] : this.steps.filter(({ isFinally }) => isFinally);
    for (const step of last) plan.set(step, indexesOf(step));
    return plan;
  }

  /** The failed work that nothing has taken over. */
  standingFailures(): readonly Work[] {
    const holds = (work: Work): boolean =>
      work.indexes.some((i) => latestIn(this.latest(work.step), i) === work && !isDone(work, i));
    return this.works.filter((work) => work.end === "failed" && !work.step.mayFail && holds(work));
  }
}

const isSkip = (end: End | undefined): boolean => end === "held-back" || end === "skipped";
