import type { UnixMillis } from "../../../model/ids.ts";
import type { RunCause } from "../../../model/jobs/run-cause.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { Remark } from "../../model/run-remarks.ts";
import { noteDrop } from "../alerts/schedule-health.ts";
import type { Firing, FiringOutcome, Schedule } from "../schedule.ts";
import { putRun } from "./put-run.ts";
import { runAt } from "./read-runs.ts";
import { firingOutcome, hasStarted, isByCalendar } from "./run-state.ts";
import {
  blankRun,
  type Drop,
  type Excuse,
  type MissedTimes,
  type ScheduledRun,
} from "./scheduled-run.ts";

/** A time that did not start, or not yet. By default, it is one of the schedule's own times. */
export type Unstarted = Pick<Firing, "instant" | "detail"> & {
  readonly outcome: Exclude<FiringOutcome, "started">;
  readonly cause?: RunCause;
  readonly missed?: MissedTimes | undefined;
  readonly excuse?: Excuse | undefined;
  readonly remark?: Remark | undefined;
  /** For a skipped or missed time. By default it is `skipped`, so that a new cause cannot be silent. */
  readonly drop?: Drop | undefined;
  readonly facts?: Pick<ScheduledRun, "followsUntil" | "isDeferred" | "passedNeeds" | "replaced">;
};

/** Records why a time did not start. Returns the schedule, which the caller must store. */
export function recorded(applying: Applying, schedule: Schedule, firing: Unstarted): Schedule {
  const { instant, outcome, detail } = firing;
  const known = runAt(applying.state, schedule, instant);
  const missed = firing.missed ?? known?.missed;
  if (known !== undefined && hasStarted(known)) {
    // A backfill has run this time already, and its result stands.
    putRun(applying, { ...known, missed, detail: outcome === "refused" ? detail : undefined });
    return schedule;
  }
  const run: ScheduledRun = {
    ...blankRun(schedule, instant),
    timezone: timezoneFor(schedule, known),
    cause: firing.cause ?? (known?.cause || (schedule.needs === undefined ? "time" : "needs")),
    state: outcome,
    detail,
    missed,
    ...firing.excuse,
    wallTime: known?.state === "waiting" ? known.wallTime : undefined,
    metNeeds: outcome === "waiting" ? known?.metNeeds : undefined,
    remarks: firing.remark && [firing.remark],
    ...firing.facts,
  };
  const drop = dropFor(run, firing);
  putRun(applying, { ...run, drop });
  noteDrop(applying, schedule, { at: instant, drop });
  return schedule;
}

function dropFor(run: ScheduledRun, { outcome, drop = "skipped" }: Unstarted): Drop | undefined {
  if (outcome === "waiting" || outcome === "refused" || run.isEmpty) return undefined;
  return isByCalendar(run) ? drop : "waived";
}

/** Call before the run's jobs are cancelled for a later one. A repair is no due time. */
export function recordReplacement(applying: Applying, schedule: Schedule, at: UnixMillis): void {
  const run = runAt(applying.state, schedule, at);
  if (run?.state !== "running") return;
  if (!isByCalendar(run) || run.rerunId !== undefined || run.drop !== undefined) return;
  putRun(applying, { ...run, drop: "replaced" });
}

/** A run that has waited keeps its date, even if the schedule has another time zone by now. */
export const timezoneFor = (schedule: Schedule, known: ScheduledRun | undefined): string =>
  (known?.state === "waiting" && known.timezone) || schedule.timezone;

/** What was last decided about a time. */
export function firingAt(
  view: ClusterView,
  schedule: Schedule,
  instant: UnixMillis,
): Omit<Firing, "jobIds"> | undefined {
  const run = runAt(view, schedule, instant);
  if (run === undefined) return undefined;
  const { detail = "" } = run;
  if (schedule.waiting.includes(instant)) return { instant, outcome: "waiting", detail };
  return {
    instant,
    outcome: hasStarted(run) && detail !== "" ? "refused" : firingOutcome(run),
    detail,
  };
}

/** Records that waiting times will not start. */
export function recordDropped(
  applying: Applying,
  schedule: Schedule,
  { times, ...why }: Pick<Unstarted, "detail" | "drop"> & { readonly times: readonly UnixMillis[] },
): void {
  for (const instant of times)
    recorded(applying, schedule, { instant, outcome: "skipped", ...why });
}
