import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { neededRun } from "./needed-run.ts";
import { runAt } from "./runs/read-runs.ts";
import { type BlockedRun, type NeededTime, SCHEDULE, type Schedule } from "./schedule.ts";

/** The times of a schedule as it is defined now. Apply has no calendar, and never calls it. */
export type PresentTimes = {
  /** The neighbours of a time. They are infinitely far away if there are none. */
  readonly next: (schedule: Schedule, at: number) => number;
  readonly previous: (schedule: Schedule, at: number) => number;
  readonly onDate: (
    schedule: Schedule,
    run: { readonly at: UnixMillis; readonly timezone: string },
  ) => readonly UnixMillis[];
  readonly latest: (schedule: Schedule, until: UnixMillis) => UnixMillis | undefined;
};

type Waiting = {
  readonly schedule: Schedule;
  readonly run: BlockedRun;
  readonly times: PresentTimes;
};

/**
 * The runs whose success also meets the needs of a waiting run after an edit (ADR-0083). If a load
 * failed at 02:00 and was then moved to 08:00, a backfill of that date runs 08:00: its substitute.
 */
export function substitutesFor(view: ClusterView, waiting: Waiting): readonly NeededTime[] {
  return (waiting.schedule.needs ?? []).flatMap((name) => {
    const needed = view.records(SCHEDULE).get(name);
    const at = needed && substituteIn(view, needed, waiting);
    return at ? [{ schedule: name, at, isExcepted: false }] : [];
  });
}

/** The zone that gave a time its date. Null if it is not on record and an edit may have changed it. */
export const knownTimezone = (
  view: ClusterView,
  schedule: Schedule,
  at: UnixMillis,
): string | null =>
  runAt(view, schedule, at)?.timezone || (at >= schedule.startsAt ? schedule.timezone : null);

function substituteIn(view: ClusterView, needed: Schedule, waiting: Waiting): UnixMillis | null {
  const known = waiting.run.needs.find(({ schedule }) => schedule === needed.id);
  if (known === undefined) return timeOfAddedNeed(view, needed, waiting);
  const { at } = neededRun(view, known, waiting.run.at);
  const isEdited = at !== null && at <= Math.max(needed.startsAt, needed.updatedAt);
  return isEdited ? movedTime(view, needed, { at, times: waiting.times }) : null;
}

function movedTime(
  view: ClusterView,
  needed: Schedule,
  { at, times }: Pick<Waiting, "times"> & { readonly at: UnixMillis },
): UnixMillis | null {
  const run = runAt(view, needed, at);
  if (run?.cause === "manual" || run?.cause === "webhook" || run?.state === "running") return null;
  const timezone = knownTimezone(view, needed, at);
  if (timezone === null) return null;
  const [moved, another] = times.onDate(needed, { at, timezone });
  if (moved === undefined || moved === at || another !== undefined) return null;
  // A success from before the failure or the edit is no repair.
  const submittedAt = runAt(view, needed, moved)?.submittedAt ?? Number.POSITIVE_INFINITY;
  return submittedAt >= Math.max(run?.submittedAt ?? at, needed.startsAt) ? moved : null;
}

function timeOfAddedNeed(
  view: ClusterView,
  needed: Schedule,
  { schedule, run, times }: Waiting,
): UnixMillis | null {
  if (schedule.inheritsTimes && schedule.needs?.[0] === needed.id) {
    const timezone = knownTimezone(view, schedule, run.at);
    if (timezone === null) return null;
    const [only = null, another] = times.onDate(needed, { at: run.at, timezone });
    if (another === undefined) return only;
  }
  const at = times.latest(needed, run.at) ?? null;
  if (at === null && needed.when.kind !== "none") return null;
  return neededRun(view, { schedule: needed.id, at, isExcepted: false }, run.at).at;
}
