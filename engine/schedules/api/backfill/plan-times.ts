import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { mapInSlices, type Sliced } from "../../../api/history/slices.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { BackfillExceptions } from "../../state/backfill.ts";
import { hasSucceeded, runAt } from "../../state/runs/read-runs.ts";
import { hasLeftOutStep } from "../../state/runs/run-state.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import type { Schedule } from "../../state/schedule.ts";
import { type EffectKind, effectOn } from "../edits/run-effect.ts";
import { type DateVerdict, dateVerdicts } from "./date-verdicts.ts";
import { lackingNeeds, needVerdicts } from "./need-verdicts.ts";
import type { LackingTime } from "./reject-unmet-needs.ts";

/**
 * Decides which times a backfill runs. The plain rule skips a time if its record is a success.
 *
 * - Every exception to that rule has an effect, and so does every surprise that the rule causes.
 * - The exceptions are stored with the backfill, so that its own runs cannot change them.
 *
 * For example, the 12th ran at 16:00 UTC, which is now 01:00 on the 13th in Tokyo. A backfill of
 * both dates skips the 12th, although its new instant has no record. It runs the 13th, although
 * that instant has succeeded.
 */

export type Range = {
  readonly times: readonly UnixMillis[];
  /** `times`, and the other past times of their dates. A date with too many is left out. */
  readonly wholeDates: readonly UnixMillis[];
  readonly rerun: boolean;
  /** Steps of the existing runs are rerun, and keep their dates. */
  readonly rerunsSteps: boolean;
};

export type PlannedTimes = {
  /** The times that run, in order. */
  readonly running: readonly UnixMillis[];
  readonly exceptions: BackfillExceptions | undefined;
  /** The needs without a success for a time that runs. */
  readonly lacking: readonly LackingTime[];
  readonly effects: readonly RunEffect[];
};

type Facts = Partial<DateVerdict> &
  ReturnType<typeof needVerdicts> & { readonly isSuccess: boolean; readonly rerun: boolean };

type Reason = readonly [kind: EffectKind, predicate: string];

/** Finding the time of a need takes as long as reading this many records. */
const NEED_COST = 125;

export function* planTimes(
  view: ClusterView,
  schedule: Schedule,
  { times, wholeDates, rerun, rerunsSteps }: Range,
): Sliced<PlannedTimes> {
  const dates = yield* dateVerdicts(view, schedule, rerunsSteps ? [] : wholeDates);
  const cost = (): number => 1 + NEED_COST * (schedule.needs?.length ?? 0);
  const decided = yield* mapInSlices(times, cost, (at) => {
    const isSuccess = hasSucceeded(view, schedule, at);
    const facts = { ...dates.get(at), ...needVerdicts(view, schedule, at), isSuccess, rerun };
    const runs = rerun || !isDone(facts);
    const run = runAt(view, schedule, at);
    const reasons = runs ? notesOnRun(facts) : notesOnSkip(facts, run);
    const starts = runs && (run !== undefined || !rerunsSteps);
    return { at, isSuccess, runs, reasons, lacking: starts ? lackingNeeds(facts) : [] };
  });
  const timesOf = (some: readonly { readonly at: UnixMillis }[]) => some.map(({ at }) => at);
  const skipped = timesOf(decided.filter(({ runs, isSuccess }) => !runs && !isSuccess));
  const repeated = timesOf(decided.filter(({ runs, isSuccess }) => runs && isSuccess && !rerun));
  const named = decided.flatMap(({ at, reasons }) => reasons.map((reason) => ({ at, reason })));
  const groups = [...Map.groupBy(named, ({ reason }) => reason.join()).values()];
  return {
    running: timesOf(decided.filter(({ runs }) => runs)),
    exceptions: skipped.length + repeated.length > 0 ? { skipped, repeated } : undefined,
    lacking: decided.flatMap(({ at, lacking }) => lacking.map((need) => ({ ...need, at }))),
    effects: groups.flatMap((same) =>
      same[0] ? effectOn({ of: schedule, instants: timesOf(same) }, ...same[0].reason) : [],
    ),
  };
}

const isDone = ({ isCovered, isSuccess, holdsOtherDate, repaired }: Facts): boolean =>
  isCovered || (isSuccess && !holdsOtherDate && repaired === undefined);

function notesOnRun(facts: Facts): readonly Reason[] {
  const { isSuccess, rerun, holdsOtherDate, hasFormerSuccess, repaired, empty } = facts;
  const reasons: Reason[] = [];
  if (holdsOtherDate) {
    reasons.push(["replaced", "will replace the record of another date that has the same instant"]);
  } else if (isSuccess && !rerun && repaired) {
    reasons.push(["repeated", `will be repeated, because ${repaired.join(", ")} succeeded later`]);
  }
  if (hasFormerSuccess && !rerun) {
    reasons.push(["repeated", "will start, although that date has succeeded at another time"]);
  }
  if (empty) reasons.push(["stale", `will start, although ${empty.join(", ")} had nothing to do`]);
  return reasons;
}

function notesOnSkip(facts: Facts, run: ScheduledRun | undefined): readonly Reason[] {
  const { isCovered, holdsOtherDate, repaired = [], redone = [] } = facts;
  const skipped = (why: string): readonly Reason[] => [
    ["skipped", `will be skipped, ${why}; to run it all the same, add --rerun`],
  ];
  if (isCovered) return skipped("because that date has succeeded at another time");
  if (holdsOtherDate) return skipped("because the same instant has succeeded for another date");
  const newer = [...repaired, ...redone];
  if (newer.length > 0) return skipped(`although ${newer.join(", ")} succeeded later`);
  // The next run repeats the range of a held one.
  return hasLeftOutStep(run) && !run?.isCursorHeld ? skipped("although a step was left out") : [];
}
