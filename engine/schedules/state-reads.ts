/** The entry point for the reruns, reports and metrics that read the records of scheduled runs. */

export { isAway } from "./state/absence.ts";
export { SCHEDULE_HEALTH } from "./state/alerts/schedule-health.ts";
export { unknownSchedule } from "./state/rejection.ts";
export { canStoreResult } from "./state/runs/carry.ts";
export { isChosenParameter } from "./state/runs/chosen-parameters.ts";
export { isEmptyFlow } from "./state/runs/empty-flow.ts";
export { isOvertaken } from "./state/runs/overtaken-run.ts";
export {
  changedSteps,
  deletedRerun,
  isDefinedWork,
  isOwnWork,
} from "./state/runs/own-definition.ts";
export {
  hasEmptyRuns,
  isOfEmptyRun,
  isRunReplaced,
  lastStoredWork,
  runAt,
  runForJob,
} from "./state/runs/read-runs.ts";
export { zoneOfJob } from "./state/runs/recorded-time.ts";
export { beganWithPresentJobs, changesOfFlow, changesOfJob } from "./state/runs/run-changes.ts";
export { historyKey } from "./state/runs/run-history.ts";
export { allJobsOf } from "./state/runs/run-jobs.ts";
export { hasDoneWork } from "./state/runs/run-state.ts";
export type { ScheduledRun } from "./state/runs/scheduled-run.ts";
export { upgradedSpec } from "./state/runs/upgraded-spec.ts";
export { SCHEDULE, type Schedule } from "./state/schedule.ts";
