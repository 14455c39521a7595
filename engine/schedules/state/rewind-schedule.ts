import { EARLY_RUNS_LEVEL, REWIND_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../../state/applying.ts";
import type { Outcome } from "../../state/command.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { dueSince, healthOf, updateHealth } from "./alerts/schedule-health.ts";
import type { FireSchedule } from "./fire-schedule.ts";
import { takeBackEarlyCursor } from "./runs/carry.ts";
import { putRun, removeRun } from "./runs/put-run.ts";
import { runAt, runsBefore } from "./runs/read-runs.ts";
import { recorded } from "./runs/record-firing.ts";
import { hasStarted, isEarly } from "./runs/run-state.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

/**
 * Plans a schedule again after clocks that were ahead have been corrected.
 *
 * The runs that have started keep their records until their times come again, because the clocks may
 * be wrong now instead, and may be set forward in a minute. Until then, `isEarly` marks them.
 */
export type RewindSchedule = {
  readonly kind: "rewind-schedule";
  readonly name: string;
  /** The schedule's, as the leader knew them. */
  readonly revision: number;
  readonly lastAt: number;
  /** The new `lastAt`. If it is not earlier, only the last resumption was ahead. */
  readonly to: number;
  readonly startsAt: number;
  readonly nextAt?: number | undefined;
  readonly nextWall?: number | undefined;
  /** How many times stay missed, of the series that `to` divides. */
  readonly missedCount: number;
};

export const REWIND_SCHEDULE: LogCommand<RewindSchedule, "rewindSchedule"> = {
  kind: "rewind-schedule",
  level: REWIND_LEVEL,
  describe: ({ name }) => `plan schedule ${name} again after a correction of the clocks`,
  apply: applyRewindSchedule,
};

function applyRewindSchedule(applying: Applying, command: RewindSchedule): Outcome {
  const { state, at } = applying;
  const { name, revision, lastAt, to, nextWall } = command;
  const known = state.records(SCHEDULE).get(name);
  const movesResumption =
    state.featureLevel >= EARLY_RUNS_LEVEL && dueSince(healthOf(state, name, at)) > to;
  if (known?.revision !== revision || known.lastAt !== lastAt || (to >= lastAt && !movesResumption))
    return applying.reject({ kind: "firing-outdated", name });
  if (movesResumption) updateHealth(applying, known, { watchedSinceOnClocks: to as UnixMillis });
  if (to >= lastAt) return applying.done();
  const blocked = known.blocked?.filter((run) => run.at <= to);
  const schedule: Schedule = {
    ...known,
    lastAt: to as UnixMillis,
    startsAt: command.startsAt as UnixMillis,
    nextAt: (command.nextAt ?? null) as UnixMillis | null,
    nextWall,
    waiting: known.waiting.filter((one) => one <= to || known.manualWaiting?.includes(one)),
    blocked: blocked?.length ? blocked : undefined,
    delayedAfter: undefined,
  };
  applying.put(SCHEDULE, schedule);
  forgetUnstarted(applying, schedule, command.missedCount);
  const { deadline, incidents } = healthOf(state, name, at);
  updateHealth(applying, schedule, {
    deadline: deadline && deadline.at > to ? { at: to, from: 0, lateAt: 0 } : deadline,
    incidents: incidents?.map((one) => ({ ...one, at: Math.min(one.at, to) })),
  });
  return applying.done();
}

/** These times are decided again. One that a user has cancelled stays cancelled. */
function forgetUnstarted(applying: Applying, schedule: Schedule, missedCount: number): void {
  const { lastAt } = schedule;
  for (const run of runsBefore(applying.state, schedule)) {
    const { missed } = run;
    if (run.at > lastAt) {
      if (isEarly(schedule, run) && !hasStarted(run) && run.drop !== "cancelled")
        removeRun(applying, run);
      continue;
    }
    if (missed === undefined || missed.until <= lastAt) return;
    const rest = missedCount > 1 ? { ...missed, until: lastAt, count: missedCount } : undefined;
    putRun(applying, { ...run, missed: rest });
    return;
  }
}

/**
 * Whether a due time was decided before a rewind, so that it must not run again. Its early run saw
 * none of that time's work, so the time is recorded as skipped, which a backfill can repair.
 * A time that catches up keeps its run: the clocks were then behind, and the run was on time.
 */
export function afterEarlyRun(
  applying: Applying,
  before: Schedule,
  command: FireSchedule,
): boolean {
  const { state } = applying;
  const { cause, instant, delayedAfter } = command;
  const run = cause === "due" && runAt(state, before, instant);
  if (!run || !isEarly(before, run) || run.state === "missed") return false;
  if (!hasStarted(run) || delayedAfter === instant) return true;
  takeBackEarlyCursor(applying, before);
  removeRun(applying, run);
  recorded(applying, before, {
    instant,
    outcome: "skipped",
    detail: `it had run early as ${run.runId}, while the clocks were ahead`,
    facts: { replaced: [...(run.replaced ?? []), { runId: run.runId, state: run.state }] },
  });
  return true;
}
