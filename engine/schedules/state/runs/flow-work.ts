import { stepDependencies } from "../../../state/flows/flow-progress.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import type { StepOutcome } from "../../../state/lineage/flow-outcome.ts";
import { isRecomputation } from "../../../state/lineage/run.ts";
import { type Remark, remark } from "../../model/run-remarks.ts";

/**
 * Finds the work that a completed flow has not done.
 *
 * A step is regular unless it is in `finally`, has `allow_failure`, or runs only after a failure that
 * has not happened. The last steps are the regular ones that no other regular step needs. A last step is
 * left out if it was skipped because of another step. So a skipped step is optional exactly if a later
 * step has run without it, through `not_failed`. A poll is a step with `empty_on_exit`.
 *
 * Example: `load` comes after the polls `orders` and `prices`, and only `orders` finds its file. `load`
 * is left out, and the polls are independent, so the remark is `partial-input`. If `prices` came after
 * `orders`, the graph would be that of a load which tidies up, and the remark would be `empty-poll`.
 */

/** In topological order. */
export type Steps = readonly StepOutcome[];

/** A skip that has spread: from `cause`, which was empty or a false condition, to `first` and on. */
type Skip = { readonly cause: StepOutcome; readonly first: StepOutcome };

/** One remark for each step at which the skip of a last step began. */
export function leftOutSteps(steps: Steps): readonly Remark[] {
  const skips = new Map<StepOutcome, Skip>();
  for (const step of steps) {
    const [blocker] = blockersOf(step, steps);
    if (blocker) skips.set(step, skips.get(blocker) ?? { cause: blocker, first: step });
  }
  const bySkip = Map.groupBy(lastSteps(steps), (step) => skips.get(step));
  return [...bySkip].flatMap(([skip, last]) => (skip ? skipRemark(skip, last, steps) : []));
}

function skipRemark({ cause, first }: Skip, last: Steps, steps: Steps): Remark {
  const facts = { step: first.name, cause: cause.name, others: last.map(({ name }) => name) };
  if (cause.status === "failed") return { kind: "false-condition", ...facts };
  const source = at(steps, stepDependencies(cause)).findLast(isCompleted);
  if (isEmptyPoll(cause) || source === undefined) return { kind: "empty-poll", ...facts };
  return { kind: "empty-array", ...facts, others: [source.name, ...facts.others] };
}

/** A step that was left out although one of the independent polls that feed it had found work. */
export function partialInput(steps: Steps, polls: Steps): Remark | undefined {
  const found = polls.filter(isCompleted);
  if (found.length === 0) return undefined;
  const skipped = reachable(lastSteps(steps), (step) => blockersOf(step, steps));
  const names = new Set(skipped.values().map(({ name }) => name));
  return steps
    .values()
    .filter((step) => skipped.has(step) && isEmptyPoll(step))
    .flatMap((empty) => partlyFedSteps(steps, empty, found))
    .find(({ step }) => names.has(step));
}

/** The steps that `empty` has skipped, and that need an independent poll among those that `found` work. */
function* partlyFedSteps(steps: Steps, empty: StepOutcome, found: Steps): Generator<Remark> {
  const related = upstreamOf([empty], steps).union(downstreamOf([empty], steps));
  const fedBy = new Map(found.filter((poll) => !related.has(poll)).map((poll) => [poll, poll]));
  const starved = new Set([empty]);
  for (const step of steps) {
    const [poll] = at(steps, needsOf(step)).flatMap((one) => fedBy.get(one) ?? []);
    const blocker = blockersOf(step, steps).find((one) => starved.has(one));
    if (poll) fedBy.set(step, poll);
    if (blocker) starved.add(step);
    if (!poll || !blocker) continue;
    const others = [poll.name, blocker.name];
    yield { kind: "partial-input", step: step.name, cause: empty.name, others };
  }
}

/**
 * A poll that had nothing to do although other work was done. In a run that is not empty, only work
 * before the poll counts, because independent branches are expected to have work at different times.
 */
export function emptyAfterWork(steps: Steps, isRunEmpty: boolean): Remark | undefined {
  const polls = steps.filter(isEmptyPoll);
  const later = downstreamOf(polls, steps);
  const worked = regularSteps(steps).filter((step) => isCompleted(step) && !later.has(step));
  const followers = downstreamOf(worked, steps);
  const poll = polls.find((one) => followers.has(one)) ?? (isRunEmpty ? polls[0] : undefined);
  if (poll === undefined) return undefined;
  const before = upstreamOf([poll], steps);
  const work = worked.findLast((step) => before.has(step)) ?? worked.at(-1);
  return work && remark("empty-step", poll.name, work.name);
}

/** A skipped step counts too: with the newer work before it, it might have run. */
export const firstOutOfDate = (steps: Steps): StepOutcome | undefined =>
  mainSteps(steps).find(
    (one) => one.outOfDate.length > 0 && (isCompleted(one) || !one.allowFailure),
  );

/** A step that was skipped for a cause that a rerun has removed, so that no other remark names it. */
export const firstUnblocked = (steps: Steps): StepOutcome | undefined =>
  regularSteps(steps).find(
    (step) =>
      step.outOfDate.length > 0 && !isCompleted(step) && blockersOf(step, steps).length === 0,
  );

/** Whether a poll before this step has found work. */
export const followsFoundWork = (step: StepOutcome, steps: Steps, polls: Steps): boolean =>
  !upstreamOf([step], steps).isDisjointFrom(new Set(polls.filter(isCompleted)));

/**
 * A step that took its files before they were computed again, after a loss or a restore. It is not out
 * of date, but the step with `carry` may have received more rows than it did.
 */
export function firstWithOlderInput(steps: Steps): StepOutcome | undefined {
  const carrier = steps.find(({ settled: { job } }) => job && specOf(job.spec).carry);
  if (carrier === undefined) return undefined;
  // The further rows also reach a step through other steps that were computed again.
  const sources = downstreamOf([...upstreamOf(at(steps, stepDependencies(carrier)), steps)], steps);
  const hasMissed = ({ settled }: StepOutcome, source: StepOutcome): boolean => {
    const { followedIndex } = settled.runs.findLast(({ isPartial }) => !isPartial) ?? settled.full;
    const { latest } = source.settled;
    // A deleted job may have left no record of what it followed.
    return followedIndex === undefined
      ? isRecomputation(latest)
      : followedIndex < latest.endedIndex;
  };
  return steps.find(
    (step) =>
      step !== carrier &&
      isCompleted(step) &&
      at(steps, stepDependencies(step)).some(
        (one) => sources.has(one) && isCompleted(one) && hasMissed(step, one),
      ),
  );
}

export const isEmptyPoll = ({ settled }: StepOutcome): boolean => settled.full.isEmpty;

function lastSteps(steps: Steps): Steps {
  const regular = regularSteps(steps);
  const needs = (step: StepOutcome): Steps => at(steps, needsOf(step));
  const needed = reachable(regular.flatMap(needs), needs);
  return regular.filter((step) => !needed.has(step));
}

export const regularSteps = (steps: Steps): Steps =>
  mainSteps(steps).filter((step) => !step.allowFailure);

/**
 * Leaves out the steps that follow the run's outcome, and not its rows: those in `finally`, and the
 * failure handlers of steps that have not failed, or were repaired, with what follows them.
 */
function mainSteps(steps: Steps): Steps {
  const handlers = new Set<number>();
  const isHandler = (position: number): boolean => handlers.has(position);
  for (const [position, step] of steps.entries()) {
    const { failure, success, not_failed: joined } = step.after;
    const followsHandlers = success.some(isHandler) || (isJoin(step) && joined.every(isHandler));
    const isUnused = at(steps, failure).some(({ status }) => status !== "failed");
    if (isUnused || followsHandlers) handlers.add(position);
  }
  return steps.filter((step, position) => !step.isFinally && !isHandler(position));
}

/** The dependencies because of which a step was skipped. */
function blockersOf(step: StepOutcome, steps: Steps): Steps {
  const isSkipped = step.status === "skipped" || step.status === "upstream-failed";
  if (!isSkipped || isEmptyPoll(step)) return [];
  const joined = at(steps, step.after.not_failed);
  if (isJoin(step) && !joined.some(isCompleted)) return joined;
  return [
    ...at(steps, step.after.success).filter((one) => !isCompleted(one)),
    ...joined.filter(({ status }) => status === "failed"),
  ];
}

/** A step with only `not_failed` dependencies is skipped if all of them are. */
const isJoin = (step: StepOutcome): boolean =>
  step.after.not_failed.length > 0 &&
  step.after.not_failed.length === stepDependencies(step).length;

const isCompleted = ({ status }: StepOutcome): boolean => status === "completed";

const needsOf = ({ after }: StepOutcome): readonly number[] => [
  ...after.success,
  ...after.not_failed,
];

const at = (steps: Steps, positions: readonly number[]): Steps =>
  positions.flatMap((position) => steps[position] ?? []);

/** This and the next two include the steps of `start`. */
function reachable(start: Steps, next: (step: StepOutcome) => Steps): ReadonlySet<StepOutcome> {
  const found = new Set(start);
  for (const step of found) for (const one of next(step)) found.add(one);
  return found;
}

const upstreamOf = (start: Steps, steps: Steps): ReadonlySet<StepOutcome> =>
  reachable(start, (step) => at(steps, stepDependencies(step)));

function downstreamOf(start: Steps, steps: Steps): ReadonlySet<StepOutcome> {
  const found = new Set(start);
  for (const step of steps) {
    if (at(steps, stepDependencies(step)).some((one) => found.has(one))) found.add(step);
  }
  return found;
}
