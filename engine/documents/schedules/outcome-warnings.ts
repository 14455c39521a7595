import type { Dependency } from "../../model/job-spec.ts";
import { type Remark, remarkText } from "../../model/notes/run-remarks.ts";
import { type NamedStep, StepGraph } from "../flows/step-graph.ts";
import { stepWarnings } from "../flows/step-warnings.ts";

/**
 * Warnings about valid schedules whose runs can end without the work that their author expects.
 *
 * Each of these graphs also has a correct use, which nl cannot tell from the mistake. So a warning
 * changes no outcome: it states what will happen, and names the step and a remedy. It depends only
 * on definitions, so a client can compute it for a cluster that it is about to upgrade.
 *
 * For example, in `dump → tidy`, only `tidy` has `empty_on_exit`. With nothing to tidy, the run is
 * empty although it has made a dump. In `fetch → load`, the same graph, that is the intent.
 */

export type ReviewedSchedule = {
  readonly name: string;
  readonly jobs: readonly NamedStep[];
  readonly needs?: readonly string[] | undefined;
  readonly keepRuns?: number | undefined;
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

export const isPoll = ({ spec }: NamedStep): boolean => spec.emptyOnExit > 0;

/** `find` returns a needed schedule, if it is known. */
export function outcomeWarnings(
  schedule: ReviewedSchedule,
  find: (name: string) => ReviewedSchedule | undefined,
): readonly string[] {
  const { name, jobs, doneBy, noSuccessForMillis } = schedule;
  const alertsWithoutSuccess = Boolean(doneBy || noSuccessForMillis);
  const graph = new StepGraph(jobs);
  const polls = jobs.filter(isPoll);
  const carries = jobs.some(({ spec }) => spec.carry);
  const skips = carries || polls.length > 1 ? skipsOf(graph) : [];
  return [
    ...stepWarnings(jobs),
    ...polls.flatMap((poll) => laterPoll(poll, graph, alertsWithoutSuccess)),
    ...joinedPolls(skips, graph),
    ...(carries ? skips.flatMap((skip) => heldCursor(skip, graph)) : polls.flatMap(emptyRetry)),
    ...(alertsWithoutSuccess ? [] : quietNeeds(schedule, find)),
    ...uncheckedArtifacts(schedule),
  ].map((sentence) => `schedule ${name}: ${sentence}`);
}

export function allOutcomeWarnings(schedules: readonly ReviewedSchedule[]): readonly string[] {
  const byName = new Map(schedules.map((schedule) => [schedule.name, schedule]));
  return schedules.flatMap((schedule) => outcomeWarnings(schedule, (name) => byName.get(name)));
}

const isNeed = ({ when }: Dependency): boolean => when === "success" || when === "not_failed";

/** The last steps are those of `state/runs/flow-work.ts`, so that warnings and remarks agree. */
function skipsOf(graph: StepGraph): readonly Skip[] {
  const usual = graph.completing(new Map());
  const required = [...usual].filter(({ spec }) => !spec.isFinally && !spec.allowFailure);
  const needed = new Set(required.flatMap((step) => graph.upstreamOf(step, isNeed)));
  const last = required.filter((step) => !needed.has(step));
  return graph.steps.flatMap((cause) => {
    const mayBeEmpty = isPoll(cause) || Boolean(cause.spec.array?.itemsFrom);
    if (!mayBeEmpty && !cause.spec.allowFailure) return [];
    const completing = graph.completing(new Map([[cause, mayBeEmpty ? "skipped" : "failed"]]));
    const skipped = usual.difference(completing).difference(new Set([cause]));
    return { cause, completing, skipped, leftOut: last.filter((step) => skipped.has(step)) };
  });
}

function laterPoll(poll: NamedStep, graph: StepGraph, isAlerted: boolean): readonly string[] {
  const upstream = graph.upstreamOf(poll);
  const earlier = upstream.find(isPoll);
  if (earlier !== undefined) {
    return [
      `if ${earlier.name} finds work and ${poll.name} does not, the run succeeds without ` +
        `${poll.name} and the steps that need it; if they are required, remove empty_on_exit from ${poll.name}`,
    ];
  }
  const working = upstream.find(({ spec }) => spec.carry || spec.artifacts.length > 0);
  if (working === undefined || isAlerted) return [];
  return [
    `if ${poll.name} has nothing to do, the whole run is empty although ${working.name} has worked; ` +
      `remove its empty_on_exit and let it exit with 0 or, if that is intended, set alert.no_success_for`,
  ];
}

function joinedPolls(skips: readonly Skip[], graph: StepGraph): readonly string[] {
  for (const skip of skips.filter(({ cause }) => isPoll(cause))) {
    const { cause, completing, leftOut } = skip;
    const independent = completing.difference(new Set(graph.upstreamOf(cause)));
    const otherPoll = (step: NamedStep): NamedStep | undefined =>
      graph.upstreamOf(step, isNeed).find((one) => isPoll(one) && independent.has(one));
    const last = leftOut.find(otherPoll);
    const join = last && skippedUpTo(last, skip, graph).findLast(otherPoll);
    if (join === undefined) continue;
    return [
      `if ${otherPoll(join)?.name} finds work and ${cause.name} does not, ${join.name} is skipped and the ` +
        `run is empty; if either is enough, give each dependency of ${join.name} when: not_failed`,
    ];
  }
  return [];
}

/** A remedy at a later step than the first would make the steps in between optional, and lose their rows. */
function heldCursor(skip: Skip, graph: StepGraph): readonly string[] {
  const { cause, leftOut } = skip;
  const first = leftOut[0] && skippedUpTo(leftOut[0], skip, graph).at(-1);
  const event = skipEvent(skip);
  if (first === undefined || event === null) return [];
  const facts = { step: first.name, cause: cause.name, others: leftOut.map(({ name }) => name) };
  const source = cause.spec.array?.itemsFrom;
  const remark: Remark = source
    ? { ...facts, kind: "empty-array", others: [source] }
    : { ...facts, kind: isPoll(cause) ? "empty-poll" : "false-condition" };
  return [
    `if ${cause.name} ${event}, ${first.name} is skipped and the cursor is held, so rows repeat; ` +
      remarkText("", remark).remedy,
  ];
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

/** With `carry`, a retry is shown the same work as the attempt that failed. */
function emptyRetry({ name, spec }: NamedStep): readonly string[] {
  if (spec.retries.count === 0) return [];
  return [
    `if ${name} fails after it has consumed its input, its retry finds nothing and the run is ` +
      "empty; move or delete the input only in the last step, or remove retries",
  ];
}

const SINGLE_FILE = /^[^*?[{]*\w\.\w+$/;
const SIZE_CHECK = /(?:\btest|\[) +-s |\bwc +-c\b/;

/**
 * Retention knows only the total size of a task's artifacts, so a log hides an empty dump. The size
 * of each file would not be enough: only the author knows which files may be empty.
 */
function uncheckedArtifacts({ keepRuns, jobs }: ReviewedSchedule): readonly string[] {
  const names = jobs
    .filter((step) => mayKeepSeveralFiles(step) && !SIZE_CHECK.test(step.spec.command.join(" ")))
    .map(({ name }) => name);
  if (!keepRuns || names.length === 0) return [];
  return [
    `if ${names.join(" or ")} exits with 0 although one of its files is empty or incomplete, keep: ` +
      `${keepRuns} deletes good runs in its favour; end its script with a check, such as ` +
      "test $(wc -c <FILE) -gt 1000",
  ];
}

const mayKeepSeveralFiles = ({ spec: { artifacts, array } }: NamedStep): boolean =>
  artifacts.length > 1 || artifacts.some((glob) => Boolean(array) || !SINGLE_FILE.test(glob));

function quietNeeds(
  { needs = [] }: ReviewedSchedule,
  find: (name: string) => ReviewedSchedule | undefined,
): readonly string[] {
  const quiet = needs.length > 1 ? needs.filter((name) => mayBeEmpty(name, find)) : [];
  if (quiet.length === 0) return [];
  return [
    `it is skipped while ${quiet.join(" or ")} has only empty runs, even if another need has ` +
      "work; remove that need or, if that is intended, set alert.no_success_for",
  ];
}

/** A run that needs an empty run is empty too. */
function mayBeEmpty(name: string, find: (name: string) => ReviewedSchedule | undefined): boolean {
  const names = new Set([name]);
  for (const one of names) {
    const schedule = find(one);
    if (schedule?.jobs.some(isPoll)) return true;
    for (const needed of schedule?.needs ?? []) names.add(needed);
  }
  return false;
}
