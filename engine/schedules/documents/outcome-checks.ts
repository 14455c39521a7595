import type { FailedCheck } from "../../documents/checks.ts";
import { type NamedStep, StepGraph } from "../../documents/flows/step-graph.ts";
import { keepsFiles } from "../../model/files/outputs.ts";
import type { Dependency } from "../../model/job-spec.ts";
import { isCrontabLine } from "../../model/jobs/spec-kinds.ts";
import { type Remark, remarkText } from "../model/run-remarks.ts";
import type { When } from "../model/schedule.ts";

/**
 * Checks for valid schedules whose runs can end without the work that their author expects.
 *
 * Each of these graphs also has a correct use, which nl cannot tell from the mistake. So the author
 * decides, with a remedy or with `accept`. A check depends only on definitions, so a client can
 * compute it for a cluster that it is about to upgrade.
 *
 * For example, in `dump → tidy`, only `tidy` has `empty_on_exit`. With nothing to tidy, the run is
 * empty although it has made a dump. In `fetch → load`, the same graph, that is the intent.
 */

export type ReviewedSchedule = {
  readonly name: string;
  readonly when: When;
  readonly jobs: readonly NamedStep[];
  readonly needs?: readonly string[] | undefined;
  readonly accept?: string | undefined;
  readonly doneBy?: string | undefined;
  readonly noSuccessForMillis?: number | undefined;
};

/** A step that can have nothing to do, and what then becomes of the others. `leftOut` are last steps. */
type Skip = {
  readonly cause: NamedStep;
  readonly completing: ReadonlySet<NamedStep>;
  readonly skipped: ReadonlySet<NamedStep>;
  readonly leftOut: readonly NamedStep[];
};

export const isPoll = ({ spec }: NamedStep): boolean =>
  spec.emptyOnExit > 0 && !isCrontabLine(spec);

export const hasCursor = ({ jobs }: Pick<ReviewedSchedule, "jobs">): boolean =>
  jobs.some(({ spec }) => spec.carry);

/** The leader calls this for each request, so it must stay cheap at the limits of a schedule. */
export function outcomeChecks(schedule: ReviewedSchedule): readonly FailedCheck[] {
  const { jobs } = schedule;
  if (!jobs.some(maySkipOthers)) return [];
  const graph = new StepGraph(jobs);
  const polls = jobs.filter(isPoll);
  const last = lastSteps(graph);
  const skips = skipsOf(graph, last);
  const ofEmptyRuns = reportsEmptyRuns(schedule)
    ? []
    : [...emptyDespiteWork(graph, last), ...partialInput(skips, graph)];
  const ofRanges = hasCursor(schedule)
    ? skips.flatMap((skip) => heldCursor(skip, graph))
    : skippedRanges(skips, graph);
  return [...polls.flatMap((poll) => pollAfterPoll(poll, graph)), ...ofEmptyRuns, ...ofRanges];
}

export const TO_BE_ALERTED = "set alert.no_success_for to be alerted if that lasts";

export const reportsEmptyRuns = (schedule: Omit<ReviewedSchedule, "jobs">): boolean =>
  Boolean(schedule.doneBy || schedule.noSuccessForMillis);

const mayBeEmpty = (step: NamedStep): boolean =>
  isPoll(step) || Boolean(step.spec.array?.itemsFrom);

/** Every check begins at such a step. */
const maySkipOthers = (step: NamedStep): boolean => mayBeEmpty(step) || step.spec.allowFailure;

const isNeed = ({ when }: Dependency): boolean => when === "success" || when === "not_failed";

/** As in `schedules/state/runs/flow-work.ts`, so that checks and outcomes agree. */
function lastSteps(graph: StepGraph): readonly NamedStep[] {
  const usual = [...graph.completing(new Map())];
  const required = usual.filter(({ spec }) => !spec.isFinally && !spec.allowFailure);
  const needed = new Set(required.flatMap((step) => graph.upstreamOf(step, isNeed)));
  return required.filter((step) => !needed.has(step));
}

function skipsOf(graph: StepGraph, last: readonly NamedStep[]): readonly Skip[] {
  const usual = graph.completing(new Map());
  return graph.steps.filter(maySkipOthers).map((cause) => {
    const completing = graph.completing(
      new Map([[cause, mayBeEmpty(cause) ? "skipped" : "failed"]]),
    );
    const skipped = usual.difference(completing).difference(new Set([cause]));
    return { cause, completing, skipped, leftOut: last.filter((step) => skipped.has(step)) };
  });
}

function pollAfterPoll(poll: NamedStep, graph: StepGraph): readonly FailedCheck[] {
  const earlier = graph.upstreamOf(poll).find(isPoll);
  if (earlier === undefined) return [];
  const sentence =
    `if ${earlier.name} finds work and ${poll.name} does not, the run succeeds without ` +
    `${poll.name} and the steps that need it; if they are required, remove empty_on_exit from ${poll.name}`;
  return [{ name: "poll-after-poll", sentence }];
}

/** The work is a step that keeps something before a poll, or a last step that needs no poll. */
function emptyDespiteWork(graph: StepGraph, last: readonly NamedStep[]): readonly FailedCheck[] {
  const isBeforePolls = (step: NamedStep): boolean => !graph.upstreamOf(step).some(isPoll);
  const independent = last.find((step) => !isPoll(step) && isBeforePolls(step));
  const keeps = ({ spec }: NamedStep): boolean => spec.carry || keepsFiles(spec);
  return graph.steps.filter(isPoll).flatMap((poll) => {
    const working = graph.upstreamOf(poll).find(keeps) ?? independent;
    if (working === undefined || !isBeforePolls(poll)) return [];
    const sentence =
      `if ${poll.name} has nothing to do, the whole run is empty although ${working.name} has worked; ` +
      `remove its empty_on_exit and let it exit with 0, or ${TO_BE_ALERTED}`;
    return { name: "empty-despite-work", sentence };
  });
}

function partialInput(skips: readonly Skip[], graph: StepGraph): readonly FailedCheck[] {
  for (const skip of skips.filter(({ cause }) => isPoll(cause))) {
    const { cause, completing, leftOut } = skip;
    const independent = completing.difference(new Set(graph.upstreamOf(cause)));
    const otherPoll = (step: NamedStep): NamedStep | undefined =>
      graph.upstreamOf(step, isNeed).find((one) => independent.has(one) && isPoll(one));
    const last = leftOut.find(otherPoll);
    const join = last && skippedUpTo(last, skip, graph).findLast(otherPoll);
    if (join === undefined) continue;
    const sentence =
      `if ${otherPoll(join)?.name} finds work and ${cause.name} does not, ${join.name} is skipped and the ` +
      `run is empty; if either is enough, give each dependency of ${join.name} when: not_failed, ` +
      `or else ${TO_BE_ALERTED}`;
    return [{ name: "partial-input", sentence }];
  }
  return [];
}

/** A remedy at a later step than the first would make the steps in between optional, and lose their rows. */
function heldCursor(skip: Skip, graph: StepGraph): readonly FailedCheck[] {
  const first = firstSkipped(skip, graph);
  const event = skipEvent(skip);
  if (first === undefined || event === null) return [];
  const sentence =
    `if ${skip.cause.name} ${event}, ${first.name} is skipped and the cursor is held, so rows repeat; ` +
    remedyOf(skip, first);
  return [{ name: "held-cursor", sentence }];
}

/**
 * Without a cursor, nothing repeats what an empty array has skipped. A step that only combines the
 * array's elements has then missed nothing, unless the schedule selects a range.
 */
function skippedRanges(skips: readonly Skip[], graph: StepGraph): readonly FailedCheck[] {
  const hasRange = graph.steps.some(({ spec }) =>
    spec.command.some((word) => word.includes("NL_PREVIOUS_AT")),
  );
  return skips.flatMap((skip) => {
    const { cause, skipped } = skip;
    const source = cause.spec.array?.itemsFrom;
    const first = source ? firstSkipped(skip, graph) : undefined;
    const isOtherInput = (one: NamedStep): boolean =>
      one !== cause && !skipped.has(one) && (one.name !== source || keepsFiles(one.spec));
    if (first === undefined) return [];
    if (!hasRange && !graph.dependenciesOf(first, isNeed).some(isOtherInput)) return [];
    const sentence =
      `if ${cause.name} has no items, ${first.name} is skipped, but the run completes and ` +
      `NL_PREVIOUS_AT advances; ${remedyOf(skip, first)}`;
    return { name: "skipped-range", sentence };
  });
}

const firstSkipped = (skip: Skip, graph: StepGraph): NamedStep | undefined =>
  skip.leftOut[0] && skippedUpTo(skip.leftOut[0], skip, graph).at(-1);

function remedyOf({ cause, leftOut }: Skip, first: NamedStep): string {
  const facts = { step: first.name, cause: cause.name, others: leftOut.map(({ name }) => name) };
  const source = cause.spec.array?.itemsFrom;
  const remark: Remark = source
    ? { ...facts, kind: "empty-array", others: [source] }
    : { ...facts, kind: isPoll(cause) ? "empty-poll" : "false-condition" };
  return remarkText("", remark).remedy;
}

/** One chain of skipped steps, from `last` back to the one that directly follows the cause. */
function skippedUpTo(last: NamedStep, { skipped }: Skip, graph: StepGraph): readonly NamedStep[] {
  const chain = [last];
  for (const step of chain) {
    const earlier = graph.dependenciesOf(step, isNeed).find((one) => skipped.has(one));
    if (earlier !== undefined) chain.push(earlier);
  }
  return chain;
}

/** If no other poll can have found work, the run is empty, and its cursor is expected to stay. */
function skipEvent({ cause, completing }: Skip): string | null {
  if (!isPoll(cause)) return cause.spec.array?.itemsFrom ? "has no items" : "fails";
  return completing.values().some(isPoll) ? "has nothing to do" : null;
}
