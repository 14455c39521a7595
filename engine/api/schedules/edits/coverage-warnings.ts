import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { type Calendar, nextInstant } from "../../../calendar/instants.ts";
import { latestTime, periodOf, type Unit, unitOf } from "../../../calendar/moved-times.ts";
import { instantOf } from "../../../calendar/periods.ts";
import { isPoll } from "../../../documents/schedules/outcome-warnings.ts";
import { localDate } from "../../../lib/local-time.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { SCHEDULE, type Schedule } from "../../../state/schedules/schedule.ts";
import { scheduledSpecs } from "../../../state/schedules/start-run.ts";

type Defined = Calendar & Pick<Schedule, "id" | "jobs" | "needs" | "doneBy">;

/**
 * Warnings about a `needs` or `done_by` that checks less than its author may expect. Each also has
 * correct uses, so only the edit that brings it about is warned.
 */
export function coverageWarnings(view: ClusterView, after: Defined, now: UnixMillis): RunEffect[] {
  const sentences = (one: Defined) => [...dailyNeeds(view, one, now), ...openDeadline(one, now)];
  const wanted = sentences(after);
  const before = view.records(SCHEDULE).get(after.id);
  const known = before && wanted.length > 0 ? sentences(before) : [];
  return wanted
    .filter((sentence) => !known.includes(sentence))
    .map((sentence) => `schedule ${after.id}: ${sentence}`)
    .map((message) => ({ kind: "outcome", schedule: after.id, instants: [], message }));
}

/** With a cursor, the latest run has also done the work of the days that failed. */
function dailyNeeds(view: ClusterView, dependent: Defined, now: UnixMillis): readonly string[] {
  const { needs = [] } = dependent;
  const unit = needs.length > 0 ? nextUnit(dependent, now) : undefined;
  if (unit !== "week" && unit !== "month") return [];
  return needs
    .flatMap((name) => view.records(SCHEDULE).get(name) ?? [])
    .filter((needed) => nextUnit(needed, now) === "day")
    .filter(({ jobs }) => !scheduledSpecs(jobs).some(({ spec }) => spec.carry))
    .map(
      ({ id }) =>
        `it waits only for the latest run of ${id}, and starts even if other days of the ${unit} ` +
        "have failed; if it requires every day, check the data in its first step",
    );
}

function nextUnit(calendar: Calendar, now: UnixMillis): Unit | undefined {
  const at = nextInstant(calendar, now);
  return at === null ? undefined : unitOf(calendar, at);
}

/** A poll on both sides of its deadline cannot distinguish late work from the next day's. */
function openDeadline(schedule: Defined, now: UnixMillis): readonly string[] {
  const { doneBy, jobs, timezone } = schedule;
  const at = doneBy && scheduledSpecs(jobs).some(isPoll) ? nextInstant(schedule, now) : null;
  if (at === null) return [];
  const { from, to } = periodOf({ at, timezone }, "day");
  const deadline = instantOf(`${localDate(at, timezone)} ${doneBy}`, timezone) ?? to;
  const pollsBefore = (latestTime(schedule, deadline) ?? 0) >= from;
  const pollsAfter = (latestTime(schedule, to) ?? 0) > deadline;
  if (!pollsBefore || !pollsAfter) return [];
  return [
    `work that it finds after ${doneBy} can meet the next day's done_by; if a day can have several ` +
      "deliveries, set done_by on a daily schedule that checks for that day's data (nl help incremental)",
  ];
}
