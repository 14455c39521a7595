import { MISS_CAUSE_LEVEL, OWED_TIMES_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../../state/applying.ts";
import type { Outcome } from "../../state/command.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { LATE_MILLIS_MAX } from "../model/schedule.ts";
import { updateHealth } from "./alerts/schedule-health.ts";
import { noteScheduleChange } from "./alerts/watch-schedule.ts";
import { changeSchedule } from "./change-schedule.ts";
import { type EndedPause, SCHEDULE, type Schedule } from "./schedule.ts";

export type PauseSchedule = {
  readonly kind: "pause-schedule";
  readonly name: string;
  readonly paused: boolean;
  readonly mayChangeAny: boolean;
  /** When the pause ends, by the servers' clocks. In a resumption, no earlier time catches up. */
  readonly until?: number | undefined;
  /** Set if the leader ends a pause, which a user may have extended since. */
  readonly revision?: number | undefined;
  /** When a pause begins, by the servers' clocks. */
  readonly clockAt?: number | undefined;
};

type PauseFields = Pick<Schedule, "paused" | "pausedAt" | "pausedOnClocks" | "pausedUntil">;

/** Several accumulate only behind a full queue. The times of a forgotten one follow `catch_up`. */
const ENDED_PAUSES_MAX = 100;

export const PAUSE_SCHEDULE: LogCommand<PauseSchedule, "pauseSchedule"> = {
  kind: "pause-schedule",
  level: 3,
  describe: ({ name, paused }) => `${paused ? "pause" : "resume"} schedule ${name}`,
  apply: applyPauseSchedule,
};

/** A pause that continues keeps its beginning and its end. */
export function pauseFields(
  { state, at }: Applying,
  before: PauseFields,
  { paused, clockAt }: Pick<PauseSchedule, "paused" | "clockAt">,
): PauseFields {
  if (paused === before.paused) return { paused };
  const pausedOnClocks = paused && state.featureLevel >= MISS_CAUSE_LEVEL ? clockAt : undefined;
  return { paused, pausedAt: paused ? at : undefined, pausedOnClocks, pausedUntil: undefined };
}

/** The times before this one do not catch up. A clock that was far ahead must not stop the schedule. */
export const missedBefore = ({ missesUntil = 0 }: Schedule, now: number): number =>
  missesUntil > now + LATE_MILLIS_MAX ? 0 : missesUntil;

/** The pauses whose times do not start, oldest first. One from 0 also covers every earlier time. */
export const missedPauses = ({ endedPauses, missesUntil }: Schedule): readonly EndedPause[] =>
  endedPauses ?? (missesUntil === undefined ? [] : [{ from: 0, until: missesUntil }]);

/** The new revision invalidates firings already planned, so nothing starts after a pause. */
function applyPauseSchedule(applying: Applying, command: PauseSchedule): Outcome {
  const { name, paused, until, revision } = command;
  return changeSchedule(applying, command, (schedule) => {
    if (revision !== undefined && revision !== schedule.revision)
      return applying.reject({ kind: "firing-outdated", name });
    const end = paused ? { pausedUntil: until } : missedFields(applying, schedule, command);
    if (schedule.paused === paused && (!paused || schedule.pausedUntil === until))
      return applying.done(true);
    const fields = { ...pauseFields(applying, schedule, command), ...end };
    applying.put(SCHEDULE, { ...schedule, ...fields, revision: applying.index });
    noteScheduleChange(applying, name, schedule);
    if (!paused) watchFromEnd(applying, schedule, until);
    return applying.done();
  });
}

function missedFields(
  { state }: Applying,
  schedule: Schedule,
  { until, revision }: PauseSchedule,
): Partial<Schedule> {
  if (until === undefined) return {};
  const keepsEarlier = revision !== undefined && state.featureLevel >= OWED_TIMES_LEVEL;
  return {
    missesUntil: until,
    endedPauses: keepsEarlier ? endedPauses(schedule, until) : undefined,
  };
}

/** An earlier pause stays while it has undecided times, unless wrong clocks have put it out of order. */
function endedPauses(schedule: Schedule, until: number): readonly EndedPause[] {
  const { pausedOnClocks = 0, nextAt } = schedule;
  const from = pausedOnClocks < until ? pausedOnClocks : 0;
  const earlier = missedPauses(schedule).filter(
    (one) => nextAt !== null && nextAt < one.until && one.until <= from,
  );
  return [...earlier, { from, until }].slice(-ENDED_PAUSES_MAX);
}

/**
 * The cluster may have been down at the end of the pause, and the times since then were due. If the
 * end precedes the beginning, the log's time is ahead of the clocks, and the two cannot be compared.
 */
function watchFromEnd(applying: Applying, before: Schedule, until: number = applying.at): void {
  if (until < applying.at && until > (before.pausedAt ?? 0))
    updateHealth(applying, before, { watchedSince: until as UnixMillis });
}
