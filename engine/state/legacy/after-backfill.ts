import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Schedule } from "../schedules/schedule.ts";
import { withFiring } from "./recent-firings.ts";
import { storedRunsAt } from "./stored-runs.ts";

/** Records the firing of a time that a backfill has already run. Null if none has. */
export function afterBackfillBefore9(
  view: ClusterView,
  schedule: Schedule,
  instant: UnixMillis,
): Schedule | null {
  const run = storedRunsAt(view, schedule, instant).at(-1);
  const jobIds = run?.jobs.map(({ id }) => id) ?? [];
  return run?.state === "running" || run?.state === "completed"
    ? withFiring(schedule, { instant, outcome: "started", jobIds, detail: "" })
    : null;
}
