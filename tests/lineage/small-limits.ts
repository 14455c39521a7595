import type { Limits } from "../../engine/model/limits.ts";

/** Limits that may remove detail, but must change no outcome. */
export const SMALL_LIMITS = {
  finishedJobs: 10,
  tombstones: 4,
  flows: 2,
  deletedFlows: 2,
  deadLetters: 3,
  usageDays: 2,
  runRecords: 3,
  replacedRuns: 1,
  scheduleChanges: 3,
  scheduleChangeBytes: 3_000,
  removedSchedules: 1,
  removedScheduleMillis: 3 * 86_400_000,
  recentFirings: 3,
  unstartedRuns: 1,
  cachedRuns: 2,
  decodedSpecs: 4,
  admittedSpecs: 2,
  internedSpecs: 2,
  internedDemands: 1,
  internedRequirements: 1,
  internedOwners: 1,
  internedEnds: 2,
  internedDigests: 1,
} satisfies Partial<Limits>;

/** Limits that decide what runs, as the manual states. Histories that are compared share them. */
export const SMALL_QUEUES = {
  waitingRuns: 2,
  blockedRuns: 3,
  trackedJobs: 2,
  pauses: 1,
} satisfies Partial<Limits>;
