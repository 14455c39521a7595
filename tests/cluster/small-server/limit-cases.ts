import type { LIMIT_ROWS } from "../../../engine/model/limits.ts";
import type { AGED_STATES } from "./aged-states.ts";
import type { DATA_LOADS } from "./data-loads.ts";
import type { TABLE_LOADS } from "./table-loads.ts";

type Load = keyof typeof TABLE_LOADS | keyof typeof DATA_LOADS | keyof typeof AGED_STATES;

/** The load that takes a server with 512 MiB to a limit or to a rejection, or why none is needed. */
type Case = Load | { readonly because: string };

const USERS = "users and their settings";
const SECRETS = "secrets and templates";
const REMAINS = "what remains of deleted and failed jobs";
const EDITS = "large schedules and their edits";

const BUDGET = { because: "It sets the budget that the other cases reach" };
const JOBS = { because: "The budget comes first, and small-server.test.ts fills it with jobs" };
const FORMER = { because: "Only the replay of an old log reaches it" };
const DISK = { because: "The data is on disk, and only a short entry for each is in memory" };
const PERIOD = { because: "It is a period, and another row limits what is kept for it" };
const WORKERS = { because: "The budget counts a personal worker like any other worker node" };
const SMALL = { because: "Its entries have about 100 bytes, and need a few megabytes at most" };

export const LIMIT_CASES: Readonly<Record<keyof typeof LIMIT_ROWS, Case>> = {
  reservedMemoryBytes: BUDGET,
  smallestBudgetBytes: BUDGET,

  jobs: JOBS,
  schedules: "the smallest schedules",
  users: USERS,
  teams: USERS,
  credentials: USERS,
  joinTokens: USERS,
  workerNodes: "worker nodes",
  personalWorkers: WORKERS,
  workersPerUser: WORKERS,
  joinTokensPerUser: SMALL,
  secrets: SECRETS,
  listedArchives: "divided uploads",
  quotas: USERS,
  resourceAmounts: USERS,
  templateVersions: SECRETS,

  finishedJobs: "a week of ten schedules",
  tombstones: REMAINS,
  flows: FORMER,
  deletedFlows: REMAINS,
  deadLetters: REMAINS,
  notifications: "undelivered notifications",
  failingReceivers: "undelivered notifications",
  defaultReceivers: USERS,
  usageDays: REMAINS,
  removedUsers: USERS,
  formerNodes: SMALL,
  slurmReservations: USERS,
  pauses: USERS,
  clusterEvents: USERS,
  formerTemplateVersions: SECRETS,
  secretUpdates: SECRETS,
  oversubscribedAttempts: "oversubscribed jobs",

  runRecords: "the full histories of all schedules that fit",
  replacedRuns: { because: "Each is a rerun, which the budget admits and counts as a job" },
  scheduleChanges: EDITS,
  scheduleChangeBytes: EDITS,
  removedSchedules: EDITS,
  recentFirings: FORMER,
  unstartedRuns: FORMER,
  trackedJobs: SMALL,
  waitingRuns: { because: "A waiting run is one of its schedule's run records" },
  blockedRuns: { because: "A waiting run is one of its schedule's run records" },

  cachedInputs: DISK,
  cachedInputFiles: DISK,
  cachedInputBytes: DISK,
  cachedInputMillis: PERIOD,
  keptWorkDirectories: DISK,
  keptWorkFiles: "an upload with the most files that a node keeps",
  keptWorkMillis: PERIOD,
  diskTmpBytes: DISK,

  jobsKeptMillis: "a week of ten schedules",
  removedJobsMillis: PERIOD,
  removedScheduleMillis: PERIOD,
  earlierUploadMillis: PERIOD,
  newUploadMillis: PERIOD,
  notificationMillis: PERIOD,
  failingReceiverMillis: PERIOD,
  expiredJoinTokenMillis: PERIOD,
  temporaryWorkerMillis: PERIOD,
};
