import { LIMITS } from "../../../engine/model/limits.ts";
import { DAY, dateIn } from "./definition.ts";
import { hasCompleted, type Ledger, outcomeOf, type SeenJob, type SeenRun } from "./ledger.ts";
import type { World } from "./world.ts";

/** What the manual allows nl to do, checked at the moment at which it does it. */

/** After an edit of the times, another run of the same date may stand in for the needed one. */
export function hasData(needed: Ledger | undefined, at: number): boolean {
  if (needed === undefined) return false;
  const time = needed.neededTime(at);
  const date = needed.runs.get(time)?.date ?? dateIn(time, needed.definition.zone);
  return needed.sortedRuns.some(
    (run) =>
      hasCompleted(run) && (run.at === time || (run.date === date && run.cause !== "manual")),
  );
}

/** If the needed time did not run, a success within 12 hours and before the dependent's next time stands in. */
export function hasLaterData(needed: Ledger | undefined, at: number, nextAt: number): boolean {
  if (needed === undefined || needed.runs.has(needed.neededTime(at))) return false;
  const time = needed.neededTime(at);
  const until = Math.min(nextAt, time + DAY / 2);
  return needed.sortedRuns.some((run) => hasCompleted(run) && time < run.at && run.at < until);
}

/** Whether retention may delete this job for its age. */
export function mayExpire({ nl, setup }: World, { run, endedAt }: SeenJob): boolean {
  const { jobsKeptMillis = LIMITS.jobsKeptMillis, keepsLastRuns = true } = setup.settings;
  const { ledger } = run;
  const age = nl.now - endedAt;
  if (ledger.removedAt !== null) {
    const isUndoable = nl.now - ledger.removedAt < DAY;
    return age >= jobsKeptMillis && !isUndoable;
  }
  const { keepRuns, keepMillis = jobsKeptMillis } = ledger.definition.keep;
  if (keepRuns === undefined && age < keepMillis) return false;
  if (ledger.runs.get(run.at) !== run) return true;
  const newer = ledger.sortedRuns.filter((one) => one.at > run.at && outcomeOf(one) !== "running");
  if (keepsLastRuns && run === ledger.lastSuccess) return false;
  return newer.length >= (keepRuns ?? (keepsLastRuns ? 3 : 0));
}

/** A time may be skipped for an overlap only with such a run, and not with a repair or a backfill. */
export const isRegularAndBusy = ({ cause, jobs, definition }: SeenRun): boolean =>
  cause !== "backfill" && jobs.slice(0, definition.steps.length).some(({ end }) => end === null);
