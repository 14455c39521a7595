import { reachedAt } from "../../calendar/wall-clock.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { nearestInstant, nextInstant } from "../calendar/instants.ts";
import { plannedWall } from "../calendar/planned-time.ts";
import type { Timing } from "../model/schedule.ts";
import { withInheritedExcept } from "../state/needs-graph.ts";
import { movedWall, recordedTime } from "../state/runs/recorded-time.ts";
import type { Schedule } from "../state/schedule.ts";

/** The times of a backfill are those of existing records, which other zone rules may have chosen. */

type Cursor = Timing & { readonly nextAt: UnixMillis | null; readonly to: UnixMillis };

/** `own` is the cursor's time by this leader's rules. `nextAt` is null after the last time. */
export function advanceCursor(
  view: ClusterView,
  schedule: Schedule,
  cursor: Cursor,
): { readonly own: UnixMillis | null; readonly nextAt: UnixMillis | null } {
  const { nextAt: instant } = cursor;
  if (instant === null) return { own: null, nextAt: null };
  const ownInstant = (at: UnixMillis): UnixMillis => {
    if (plannedWall(cursor, at) === undefined) return at;
    const wall = cursor.timezone === schedule.timezone ? movedWall(view, schedule, at) : undefined;
    return wall === undefined ? nearestInstant(cursor, at) : reachedAt(wall, cursor.timezone);
  };
  const [own, last] = [ownInstant(instant), ownInstant(cursor.to)];
  const calendar = { ...cursor, except: withInheritedExcept(view, schedule).except };
  let at = nextInstant(calendar, own);
  for (; at !== null && at <= last; at = nextInstant(calendar, at)) {
    const nextAt = recordedTime(view, schedule, at);
    // A run by other rules can occupy the instant of the following time.
    if (nextAt > instant) return { own, nextAt };
  }
  return { own, nextAt: null };
}
