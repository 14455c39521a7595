import { isSuccessful } from "../../model/run-outcome.ts";
import type { RemarkKind } from "../../model/run-remarks.ts";
import type { FiringOutcome, Schedule } from "../schedule.ts";
import { outcomeOf } from "./run-outcome.ts";
import type { Drop, ScheduledRun } from "./scheduled-run.ts";

type WithState = Pick<ScheduledRun, "state">;

export const firingOutcome = ({ state }: WithState): FiringOutcome =>
  state === "waiting" || state === "skipped" || state === "missed" || state === "refused"
    ? state
    : "started";

export const hasStarted = (run: WithState): boolean => firingOutcome(run) === "started";

/** Whether the work of its time is done, so that a backfill skips it. */
export const hasDoneWork = (run: ScheduledRun | undefined): boolean =>
  run?.state !== "running" && isSuccessful(outcomeOf(run));

/** A run with parameters stands for no regular run. */
export const isSuccess = (run: ScheduledRun): boolean =>
  hasDoneWork(run) && run.hasOwnValues !== true;

/** Whether `NL_PREVIOUS_AT` has passed its time. Below `OUTCOMES_LEVEL`, a held run has advanced it too. */
export const advances = (run: ScheduledRun): boolean =>
  run.hadAdvanced === true || (isSuccess(run) && run.heldBy === undefined);

/** Whether `needs` follows it. A manual run or a delivery that never started was not owed. */
export function countsForNeeds(run: ScheduledRun): boolean {
  if (hasStarted(run)) return run.hasOwnValues !== true;
  return run.state === "waiting" || run.cause === "time" || run.cause === "needs";
}

/** Undefined if it has a run that counts, or was dropped below `OVERDUE_LEVEL`. */
export const dropOf = ({ state, drop }: ScheduledRun): Drop | undefined =>
  state === "skipped" || state === "missed" || state === "cancelled" ? drop : undefined;

/** Whether it completed, was empty, failed, was refused, or was cancelled by a user. It stays so during a repair. */
export function hasResult(run: ScheduledRun): boolean {
  const { state, hasOwnValues, isEmpty } = run;
  if (hasOwnValues || state === "waiting") return false;
  if (state === "running") return run.rerunId !== undefined || run.replaced !== undefined;
  if (state === "skipped" || state === "missed")
    return isEmpty === true || run.drop === "cancelled";
  return dropOf(run) !== "replaced";
}

/** Whether the schedule's calendar started it, and not a user or a webhook. */
export const isByCalendar = ({ cause }: ScheduledRun): boolean =>
  cause === "time" || cause === "needs";

/** Whether its time is yet to come, because the clocks were ahead when it was decided. */
export const isEarly = ({ lastAt }: Schedule, run: ScheduledRun): boolean =>
  run.at > lastAt && isByCalendar(run);

/** The upgrade may have found the jobs of a flow without its id. */
export const isFlowRun = ({ flowId, jobCount }: ScheduledRun): boolean =>
  flowId !== "" || jobCount !== 1;

export const hasRemark = ({ remarks }: ScheduledRun, kind: RemarkKind): boolean =>
  remarks?.some((one) => one.kind === kind) === true;

const LEFT_OUT: readonly RemarkKind[] = [
  "empty-array",
  "false-condition",
  "empty-poll",
  "still-skipped",
];

export const hasLeftOutStep = (run: ScheduledRun | undefined): boolean =>
  run?.remarks?.some(({ kind }) => LEFT_OUT.includes(kind)) === true;

/** The carried values that a record refers to. */
export const valueIdsOf = (
  run: ScheduledRun | null | undefined,
): readonly (string | undefined)[] => [run?.receivedId, run?.storedId, run?.resultId];

/** The carried value at which the work of its time ended, if all of that work was done. */
export const endValueId = (run: ScheduledRun | undefined): string | undefined =>
  run?.storedId ?? run?.resultId;

/** Whether it shows where the cursor stood after its time: at its result, or else where it began. */
export const showsCursor = (run: ScheduledRun): boolean =>
  endValueId(run) !== undefined || run.carry?.mayStore === true;

/** Whether this run or flow had nothing to do, so that the record shows an earlier success instead. */
export const isEmptyRerun = ({ remarks }: ScheduledRun, id: string): boolean =>
  remarks?.some(({ kind, others }) => kind === "empty-rerun" && others.includes(id)) === true;
