import { OUTCOMES_LEVEL } from "../../../model/feature-level.ts";
import type { Alert } from "../../../model/schedule.ts";
import {
  type Incident,
  SCHEDULE_HEALTH,
  type ScheduleHealth,
} from "../../alerts/schedule-health.ts";
import type { Applying } from "../../applying.ts";
import type { ClusterView } from "../../cluster-state.ts";
import { lastSuccess, runsBefore } from "../../runs/read-runs.ts";
import { SCHEDULE, type Schedule } from "../../schedules/schedule.ts";
import { heldAlert } from "./held-alert.ts";

/** Limit on the records that are searched for the time that an alert is about. */
const RECORDS_MAX = 50;

/** Call after the level has risen. Gives each active alert the facts by which the leader continues it. */
export function adoptAlerts(applying: Applying, formerLevel: number): void {
  const { state } = applying;
  if (formerLevel >= OUTCOMES_LEVEL || state.featureLevel < OUTCOMES_LEVEL) return;
  for (const health of [...state.records(SCHEDULE_HEALTH).values()]) {
    const schedule = state.records(SCHEDULE).get(health.id);
    if (schedule === undefined) continue;
    const failing = health.alerts.find(({ kind }) => kind === "failing");
    const incidents = health.alerts.flatMap((alert) => incidentOf(state, schedule, alert));
    applying.put(SCHEDULE_HEALTH, {
      ...health,
      incidents: incidents.length === 0 ? undefined : incidents,
      failedRuns: health.failedRuns ?? (failing && [failing.since]),
      starved: lacksNode(schedule, health) ? { at: applying.at, index: applying.index } : undefined,
      heldWork: undefined,
      deadlineDayFrom: undefined,
    });
  }
}

/** Level 11 ends such an alert when a job starts. */
const lacksNode = ({ blocked }: Schedule, health: ScheduleHealth): boolean =>
  health.alerts.some(({ kind }) => kind === "stuck") && !blocked && !heldAlert(health);

/** Its index of 0 marks it as reported. */
function incidentOf(
  view: ClusterView,
  schedule: Schedule,
  { kind, since, detail }: Alert,
): readonly Incident[] {
  // Later runs with leftovers have not changed `since`.
  if (kind === "leftovers")
    return [{ kind, at: lastSuccess(view, schedule)?.at ?? since, detail, jobId: "", index: 0 }];
  if (kind !== "missed" && kind !== "refused") return [];
  const run = runsBefore(view, schedule)
    .take(RECORDS_MAX)
    .find(({ state }) => state === kind);
  return [{ kind, at: run?.missed?.until ?? run?.at ?? since, detail, jobId: "", index: 0 }];
}
