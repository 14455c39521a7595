import type { Limits } from "../../engine/model/limits.ts";

/** Limits that may remove detail, but must change no outcome. */
export const SMALL_LIMITS = {
  finishedJobs: 16,
  tombstones: 4,
  flows: 2,
  deadLetters: 3,
  usageDays: 2,
  recentFirings: 3,
  unstartedRuns: 2,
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
  trackedJobs: 4,
  pauses: 2,
} satisfies Partial<Limits>;
