import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { periodOfText } from "../../../calendar/periods.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { type Calendar, nextInstant, nextInstants } from "../../calendar/instants.ts";
import { unitOf } from "../../calendar/moved-times.ts";
import { isSameTiming } from "../../state/needs-graph.ts";
import type { Schedule } from "../../state/schedule.ts";
import { effectOn } from "./run-effect.ts";

type Defined = Calendar & Pick<Schedule, "id" | "keepMillis">;

/** `before` is undefined for a new schedule. Only what the edit brings about is reported. */
type Change = {
  readonly before: Defined | undefined;
  readonly after: Defined;
  readonly now: UnixMillis;
};

/** The number of run times sampled to find the shortest interval. */
const INSTANTS_SEEN = 14;
const UNITS = Object.entries({ day: 86_400_000, hour: 3_600_000, minute: 60_000, second: 1_000 });

/** `except` moves no run. `reported` are the times that another effect names. */
export function exceptedMonths(change: Change, reported: readonly number[]): RunEffect[] {
  const { before, after, now } = change;
  const known = new Set(before && isSameTiming(before, after) ? before.except : []);
  const regular = { ...after, except: undefined };
  const instants = (after.except ?? []).flatMap((date) => {
    const day = known.has(date) ? null : periodOfText(date, after.timezone);
    if (day === null) return [];
    const at = nextInstant(regular, Math.max(now, day.from - 1) as UnixMillis);
    return at !== null && at <= day.to && unitOf(after, at) === "month" ? [at] : [];
  });
  return effectOn(
    { of: after, instants: instants.filter((at) => !reported.includes(at)) },
    "dropped",
    "will be dropped by except, not moved, which leaves a month without a run",
  );
}

/** Such a period keeps a run for less time than until the next, and is usually a wrong unit. */
export function shortKeep({ before, after, now }: Change): RunEffect[] {
  const { id, keepMillis } = after;
  if (keepMillis === undefined) return [];
  if (before?.keepMillis === keepMillis && isSameTiming(before, after)) return [];
  const instants = nextInstants({ ...after, except: undefined }, now, INSTANTS_SEEN);
  const intervals = instants.slice(1).map((at, i) => at - (instants[i] ?? 0));
  if (intervals.length === 0 || keepMillis >= Math.min(...intervals)) return [];
  const message =
    `keep of ${id} is ${inWords(keepMillis)}, which is shorter than the ` +
    `${inWords(Math.min(...intervals))} between its runs; write mo for months, or a number of runs`;
  return [{ kind: "expiring", schedule: id, instants: [], message }];
}

function inWords(millis: number): string {
  const [unit, size] = UNITS.find(([, one]) => millis % one === 0) ?? ["millisecond", 1];
  return `${millis / size} ${unit}${millis === size ? "" : "s"}`;
}
