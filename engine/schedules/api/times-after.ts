import { badSpec } from "../../api/http/input.ts";
import { specError } from "../../documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { type Calendar, isExcepted, nextInstant } from "../calendar/instants.ts";
import { afterLast, plannedInstant, plannedWall } from "../calendar/planned-time.ts";
import { changedTriggers } from "../model/triggers.ts";
import { declaredTiming } from "../state/needs-graph.ts";
import type { Schedule } from "../state/schedule.ts";
import { isSameTime } from "./compare-schedule.ts";
import { intervalStart } from "./interval-start.ts";

type Stored = {
  readonly known: Schedule | undefined;
  /** The schedules that are applied together with this one. */
  readonly companions: readonly Schedule[];
};

/** The run times continue unchanged unless the timing itself has changed. */
export function timesAfter(
  { known, companions }: Stored,
  wanted: Omit<Calendar, "startsAt">,
  now: UnixMillis,
): Result<Calendar & Pick<Schedule, "nextAt" | "nextWall">, NlError> {
  if (known === undefined || !isSameTime(declaredTiming(known), wanted)) {
    const { when } = wanted;
    const startsAt = when.kind === "every" ? intervalStart(when.everyMillis, companions, now) : now;
    const nextAt = nextInstant({ ...wanted, startsAt }, now);
    const isPast = nextAt === null && wanted.when.kind !== "none";
    return isPast
      ? err(badSpec(specError("at", "is in the past")))
      : ok({ ...wanted, startsAt, nextAt, nextWall: plannedWall(wanted, nextAt) });
  }
  const calendar = { ...wanted, startsAt: known.startsAt };
  const planned = plannedInstant(known);
  if (!changedTriggers(known, wanted).includes("except")) {
    const nextAt = planned && afterLast(known, planned);
    return ok({ ...calendar, nextAt, nextWall: plannedWall(calendar, planned) });
  }
  // A time that is overdue stays due when only the excepted dates change.
  const first = nextInstant(calendar, Math.min(now, (planned ?? now) - 1) as UnixMillis);
  // Only a date that was excepted can bring an earlier time. Any other has run, by other rules.
  const hasRun = first !== null && planned !== null && !isExcepted(known, first);
  const nextAt = hasRun ? nextInstant(calendar, (planned - 1) as UnixMillis) : first;
  return ok({ ...calendar, nextAt, nextWall: plannedWall(calendar, nextAt) });
}
