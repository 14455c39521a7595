import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowOutcome } from "../../state/lineage/flow-outcome.ts";
import { currentFlow } from "../../state/lineage/latest-runs.ts";
import type { ScheduleQueries } from "../../state/schedule-queries.ts";
import { recentDefinitions } from "./changes/schedule-change.ts";
import { jobAhead } from "./delivery-turns.ts";
import { awaitedWork } from "./legacy/awaited-work.ts";
import { canImport } from "./legacy/import-runs.ts";
import { rejectOverlap } from "./overlap.ts";
import { keptBy } from "./retention/kept-by.ts";
import { keepingSchedule } from "./retention/last-runs.ts";
import { updateSeries } from "./retention/newest-members.ts";
import { keepsEveryJob, keptTest, retentionRule } from "./retention/retention-rule.ts";
import { runStandings } from "./retention/run-standings.ts";
import { scheduledOrder } from "./retention/scheduled-order.ts";
import { isEmptyFlow } from "./runs/empty-flow.ts";
import { zoneOfJob } from "./runs/recorded-time.ts";
import { isDefinedStep } from "./runs/run-changes.ts";
import { historyKey } from "./runs/run-history.ts";
import { lacksAdminMark, withPreviousRun, withSchedule } from "./runs/task-of-run.ts";
import { upgradedSpec } from "./runs/upgraded-spec.ts";
import { SCHEDULE } from "./schedule.ts";
import { sharedSchedule, sharingTeam } from "./shared-schedule.ts";

/** What the core reads about schedules. `engine/state/schedule-queries.ts` has the contracts. */
export const SCHEDULE_QUERIES: ScheduleQueries = {
  schedules: (view) => view.records(SCHEDULE),
  recentDefinitions,
  isScheduleFact: (fact) => fact.kind === "record-changed" && fact.recordKind === SCHEDULE.name,
  scheduleTest,
  sharedSchedule,
  sharingTeam,

  jobAhead,
  rejectOverlap,
  zoneOfJob,
  isDefinedStep,
  isInEmptyFlow(view, job) {
    const flow = currentFlow(view, job);
    return flow !== undefined && isEmptyFlow(view, flow, flowOutcome(view, flow).steps);
  },

  upgradedSpec,
  lacksAdminMark,
  withPreviousRun,
  withSchedule,

  retentionRule,
  keptTest,
  keepsEveryJob,
  keptBy,
  runStandings,
  scheduledOrder,
  updateSeries(view, source, countMax) {
    const schedule = keepingSchedule(view, source);
    return schedule ? updateSeries(view, schedule, countMax) : 0;
  },

  canImport,
  awaitedWork,
};

/** A present schedule does not have the jobs of another user's removed one with the same name. */
function scheduleTest(view: ClusterView, name: string): (job: Job) => boolean {
  const present = view.records(SCHEDULE).get(name);
  return ({ scheduled }) =>
    scheduled?.schedule === name &&
    (present === undefined || historyKey(scheduled).createdIndex === present.createdIndex);
}
