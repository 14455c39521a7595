import { cronError } from "../../calendar/cron-error.ts";
import { hasMatch } from "../../calendar/cron-times.ts";
import { timezoneError } from "../../calendar/time-zones.ts";
import { type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import { cronExpressions } from "../../lib/time/cron-list.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { SCHEDULE_JOBS_MAX } from "../../model/job-spec.ts";
import { nextInstants } from "../calendar/instants.ts";
import { CATCH_UP_ALL, SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../model/schedule.ts";
import { checkScheduleCarry } from "./schedule-carry.ts";

const NAME = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/;
const SECOND = 1_000;
const YEAR = 366 * 86_400 * SECOND;
/** The number of run times sampled to find the shortest interval. */
const INSTANTS_SEEN = 10;

/** The spec of each job is validated separately. */
type Ruled = ScheduleDefinition;
type Rule = (schedule: Ruled) => SpecError | null;

/** Validates a schedule from any source. Returns null if it is valid. */
export function rejectSchedule(schedule: Ruled): SpecError | null {
  for (const rule of RULES) {
    const error = rule(schedule);
    if (error !== null) return error;
  }
  return null;
}

/** Checks that the times and the triggers fit together. */
export function rejectTriggers(schedule: Omit<Ruled, "jobs">): SpecError | null {
  const { when, timezone, needs, except, webhook } = schedule;
  if (when.kind === "at" && except) return specError("except", "cannot be combined with at");
  if (when.kind !== "none") return null;
  if (needs === undefined && webhook !== undefined) {
    if (schedule.doneBy !== undefined)
      return specError("alert.done_by", "requires cron or every", "use no_success_for instead");
    return except ? specError("except", "requires cron or every: it drops no delivery") : null;
  }
  if (needs === undefined) {
    return specError("cron", "is required", "set exactly one of cron, every and at");
  }
  if (timezone === SCHEDULE_DEFAULTS.timezone) return null;
  return specError(
    "timezone",
    `is taken from ${needs[0]}, with its times`,
    "remove it, or set cron",
  );
}

const RULES: readonly Rule[] = [
  checkNames,
  rejectTriggers,
  checkZone,
  checkWhen,
  checkCatchUp,
  checkJitter,
  checkScheduleCarry,
];

function checkNames({ name, jobs }: Ruled): SpecError | null {
  if (jobs.length === 0) return specError("jobs", "must not be empty", "run: echo hello");
  if (jobs.length > SCHEDULE_JOBS_MAX) {
    return specError("jobs", `must have at most ${SCHEDULE_JOBS_MAX} entries`);
  }
  if (NAME.test(name)) return null;
  const message = `"${name}" is not a valid schedule name`;
  return specError("", message, "use 1 to 63 letters, digits, _ . or -");
}

function checkZone({ timezone }: Ruled): SpecError | null {
  const error = timezoneError(timezone);
  return error === null ? null : specError("timezone", error.message, error.suggestion);
}

function checkWhen({ when }: Ruled): SpecError | null {
  if (when.kind === "at" || when.kind === "none") return null;
  if (when.kind === "every") {
    const { everyMillis } = when;
    const isFine =
      Number.isSafeInteger(everyMillis) && everyMillis >= SECOND && everyMillis <= YEAR;
    return isFine ? null : specError("every", "must be from 1s to 366d", "every: 10m");
  }
  const error = cronError(when.cron);
  if (error !== null) return specError("cron", error.message, error.suggestion);
  const never = cronExpressions(when.cron).find((one) => !hasMatch(one));
  if (never === undefined) return null;
  return specError("cron", `"${never}" never matches a date`, "no month has that day");
}

function checkCatchUp({ catchUpMax }: Ruled): SpecError | null {
  const isFine = Number.isSafeInteger(catchUpMax) && catchUpMax >= 0 && catchUpMax <= CATCH_UP_ALL;
  return isFine ? null : specError("catch_up", `must be at most ${CATCH_UP_ALL}`, "catch_up: all");
}

/** A larger jitter could start a run after the next one. */
function checkJitter({ jitterMillis, when, timezone }: Ruled): SpecError | null {
  if (jitterMillis === 0 || when.kind === "at") return null;
  const instants = nextInstants(
    { when, timezone, startsAt: 0 as UnixMillis },
    0 as UnixMillis,
    INSTANTS_SEEN,
  );
  const pauses = instants.slice(1).map((at, i) => at - (instants[i] ?? 0));
  if (Number.isSafeInteger(jitterMillis) && jitterMillis < Math.min(...pauses)) return null;
  return specError("jitter", "must be shorter than the interval between runs");
}
