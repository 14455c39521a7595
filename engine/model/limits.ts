type LimitRow = {
  /** Entries, unless the name ends in `Millis` or `Bytes`. */
  readonly value: number;
  readonly counts: string;
  readonly atLimit: string;
};

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

const REJECTS = "A new one is rejected";
const BYPASSES = "A new input is unpacked for each attempt";
const EVICTS = "The oldest is deleted";
const EVICTS_FAIRLY = "The user with the most loses the oldest";

/** What a task host keeps on its disk. None of it is in the replicated state. */
export const DISK_ROWS = {
  cachedInputs: { value: 256, counts: "Inputs in a node's unpack cache", atLimit: BYPASSES },
  cachedInputFiles: { value: 100_000, counts: "Files in a node's unpack cache", atLimit: BYPASSES },
  cachedInputBytes: {
    value: 4 * 1024 ** 3,
    counts: "Contents of a node's unpack cache",
    atLimit: BYPASSES,
  },
  cachedInputMillis: {
    value: 5 * 60_000,
    counts: "An unused input in a node's unpack cache",
    atLimit: "It is deleted",
  },
  keptWorkDirectories: { value: 16, counts: "Kept `/work` directories of a node", atLimit: EVICTS },
  keptWorkFiles: {
    value: 250_000,
    counts: "Files in a node's kept `/work` directories",
    atLimit: "The oldest directory is deleted",
  },
  keptWorkMillis: { value: HOUR, counts: "An unused kept `/work`", atLimit: "It is deleted" },
  diskTmpBytes: {
    value: 10 * 1024 ** 3,
    counts: "A job's `/tmp` on disk",
    atLimit: "The job fails",
  },
} satisfies Record<string, LimitRow>;

/**
 * Every bounded table and retention period of a cluster. A value that `apply` reads is part of its
 * feature level, so a released one never changes.
 */
export const LIMIT_ROWS = {
  // The memory budget.
  reservedMemoryBytes: {
    value: 192 * 1024 ** 2,
    counts: "A server's memory for the runtime, the task host and readers",
    atLimit: "The rest decides the memory budget",
  },
  smallestBudgetBytes: {
    value: 16 * 1024 ** 2,
    counts: "The smallest memory budget",
    atLimit: "A smaller server gets this budget too",
  },

  // Tables that reject additions.
  jobs: { value: 1_000_000, counts: "Jobs, finished or not", atLimit: REJECTS },
  schedules: { value: 1_000, counts: "Schedules", atLimit: REJECTS },
  users: { value: 1_000, counts: "Users", atLimit: REJECTS },
  teams: { value: 200, counts: "Teams", atLimit: REJECTS },
  credentials: { value: 15_000, counts: "Unexpired tokens and certificates", atLimit: REJECTS },
  joinTokens: { value: 1_000, counts: "Join tokens", atLimit: REJECTS },
  workerNodes: { value: 2_000, counts: "Worker nodes, except personal workers", atLimit: REJECTS },
  personalWorkers: { value: 200, counts: "Personal workers", atLimit: REJECTS },
  workersPerUser: { value: 5, counts: "Personal workers of one user", atLimit: REJECTS },
  joinTokensPerUser: {
    value: 5,
    counts: "Join tokens for one user's personal workers",
    atLimit: "The oldest is deleted",
  },
  secrets: { value: 1_000, counts: "Secrets", atLimit: REJECTS },
  listedArchives: {
    value: 200_000,
    counts: "Archives in all divided uploads of a user",
    atLimit: "A new one is rejected; from 90 %, jobs upload one archive",
  },
  quotas: { value: 1_000, counts: "Quotas", atLimit: REJECTS },
  resourceAmounts: { value: 10_000, counts: "Amounts of all named resources", atLimit: REJECTS },
  templateVersions: { value: 2_000, counts: "Versions of all templates", atLimit: REJECTS },

  // Tables that evict.
  finishedJobs: {
    value: 500_000,
    counts: "Finished jobs",
    atLimit: "The most frequent schedule, or the unscheduled jobs, lose the oldest",
  },
  tombstones: {
    value: 1_000_000,
    counts: "Results of deleted jobs",
    atLimit: "The oldest id that no stored run refers to becomes unknown",
  },
  flows: { value: 2_000, counts: "Flows, below feature level 9", atLimit: EVICTS },
  deletedFlows: { value: 2_000, counts: "Results of deleted flows", atLimit: EVICTS },
  deadLetters: { value: 10_000, counts: "Dead letters", atLimit: EVICTS_FAIRLY },
  notifications: { value: 10_000, counts: "Undelivered notifications", atLimit: EVICTS_FAIRLY },
  failingReceivers: {
    value: 1_000,
    counts: "Failing receivers of notifications",
    atLimit: EVICTS_FAIRLY,
  },
  defaultReceivers: {
    value: 2_000,
    counts: "Owners with default receivers",
    atLimit: "The oldest owner without schedules loses them",
  },
  usageDays: {
    value: 10_000,
    counts: "Days of usage, of all users and of all labels",
    atLimit: EVICTS,
  },
  removedUsers: {
    value: 10_000,
    counts: "Names of removed users",
    atLimit: "The oldest is forgotten. Its listed credentials stay revoked",
  },
  formerNodes: {
    value: 1_024,
    counts: "Names of removed nodes",
    atLimit: "The oldest can be used again",
  },
  slurmReservations: {
    value: 2_000,
    counts: "Reservations of Slurm ids",
    atLimit: "`sbatch` reserves again",
  },
  pauses: {
    value: 100,
    counts: "Pauses of the cluster",
    atLimit: "The oldest counts toward timeouts again",
  },
  clusterEvents: { value: 1_000, counts: "Cluster events", atLimit: EVICTS },
  formerTemplateVersions: { value: 9, counts: "Previous versions of a template", atLimit: EVICTS },
  secretUpdates: { value: 16, counts: "Times of a secret's earlier updates", atLimit: EVICTS },
  oversubscribedAttempts: {
    value: 1_000,
    counts: "Running jobs with `oversubscribe` on a node",
    atLimit: "A further one waits",
  },

  // Schedules.
  runRecords: {
    value: 400,
    counts: "Run records of a schedule",
    atLimit: "The oldest is deleted, unless it is the last success, has jobs or is needed",
  },
  replacedRuns: { value: 10, counts: "Replaced runs that a record lists", atLimit: EVICTS },
  scheduleChanges: { value: 10, counts: "Recorded changes of a schedule", atLimit: EVICTS },
  scheduleChangeBytes: {
    value: 16 * 1024 ** 2,
    counts: "Earlier definitions of all schedules",
    atLimit: EVICTS_FAIRLY,
  },
  removedSchedules: {
    value: 1_000,
    counts: "Removed schedules without jobs",
    atLimit: EVICTS_FAIRLY,
  },
  recentFirings: {
    value: 20,
    counts: "Recent firings of a schedule, below feature level 9",
    atLimit: EVICTS,
  },
  unstartedRuns: {
    value: 10_000,
    counts: "Older skipped and missed runs, below feature level 9",
    atLimit: EVICTS,
  },
  trackedJobs: {
    value: 100,
    counts: "Unfinished jobs that a schedule tracks",
    atLimit: "The oldest is no longer tracked",
  },
  waitingRuns: {
    value: 100,
    counts: "Runs of a schedule that wait for an earlier run",
    atLimit: "A new one is skipped",
  },
  blockedRuns: {
    value: 100,
    counts: "Runs of a schedule that wait for `needs`",
    atLimit: "The oldest is skipped",
  },

  ...DISK_ROWS,

  // Retention periods.
  jobsKeptMillis: {
    value: 7 * DAY,
    counts: "A finished job, unless `--keep-jobs` or `keep` is set",
    atLimit: "It is deleted with its output and files",
  },
  removedJobsMillis: {
    value: DAY,
    counts: "The older jobs of a removed schedule, unless `--keep-jobs` is shorter",
    atLimit: "They are deleted",
  },
  removedScheduleMillis: {
    value: 90 * DAY,
    counts: "The run records and definitions of a removed schedule",
    atLimit: "They are deleted, once its jobs are",
  },
  earlierUploadMillis: {
    value: 7 * DAY,
    counts: "The upload of a schedule's earlier definition",
    atLimit: "It is deleted, unless a job uses it",
  },
  newUploadMillis: { value: HOUR, counts: "An upload that no job uses", atLimit: "It is deleted" },
  notificationMillis: {
    value: DAY,
    counts: "An undelivered notification",
    atLimit: "It is dropped",
  },
  failingReceiverMillis: {
    value: DAY,
    counts: "The last failure of a receiver",
    atLimit: "It is no longer reported",
  },
  expiredJoinTokenMillis: {
    value: 7 * DAY,
    counts: "An expired join token",
    atLimit: "It becomes unknown",
  },
  temporaryWorkerMillis: {
    value: HOUR,
    counts: "A lost temporary worker",
    atLimit: "It is removed",
  },
} satisfies Record<string, LimitRow>;

/** The caches of one process. Their size changes no answer. */
const CACHE_ROWS = {
  cachedRuns: { value: 50_000, counts: "Runs in cached lineages", atLimit: "It is emptied" },
  decodedSpecs: { value: 2_048, counts: "Decoded specs", atLimit: EVICTS },
  admittedSpecs: { value: 512, counts: "Validated specs", atLimit: EVICTS },
  internedSpecs: { value: 4_096, counts: "Shared specs", atLimit: "The older half is deleted" },
  internedDemands: {
    value: 4_096,
    counts: "Shared resource demands",
    atLimit: "The older half is deleted",
  },
  internedRequirements: {
    value: 1_024,
    counts: "Shared node requirements",
    atLimit: "The older half is deleted",
  },
  internedOwners: {
    value: 10_000,
    counts: "Shared names of owners",
    atLimit: "A new one is not shared",
  },
  internedEnds: {
    value: 10_000,
    counts: "Shared results of deleted jobs",
    atLimit: "A new one is not shared",
  },
  internedDigests: { value: 1_024, counts: "Shared image digests", atLimit: "It is emptied" },
} satisfies Record<string, LimitRow>;

export type LimitName = keyof typeof LIMIT_ROWS | keyof typeof CACHE_ROWS;
export type Limits = Readonly<Record<LimitName, number>>;

/** The values in force. Read one where it is used: a copy would escape `overrideLimits`. */
export const LIMITS = Object.fromEntries(
  Object.entries({ ...LIMIT_ROWS, ...CACHE_ROWS }).map(([name, { value }]) => [name, value]),
) as Limits;

let reached: Set<LimitName> | null = null;

/** Whether a table of this size has no capacity for another entry. */
export function isFull(name: LimitName, size: number): boolean {
  if (size < LIMITS[name]) return false;
  reached?.add(name);
  return true;
}

/** The last entries of a list that fit. */
export const newestWithin = <T>(name: LimitName, entries: readonly T[]): readonly T[] =>
  isFull(name, entries.length - 1) ? entries.slice(-LIMITS[name]) : entries;

/**
 * For tests: changes limits in the whole process until the result is disposed, and collects the
 * tables that were found full. Every node of a cluster needs the same values for its whole life.
 */
export function overrideLimits(
  values: Partial<Limits>,
): Disposable & { readonly reached: ReadonlySet<LimitName> } {
  const before = { values: { ...LIMITS }, reached };
  Object.assign(LIMITS, values);
  reached = new Set();
  return {
    reached,
    [Symbol.dispose]() {
      Object.assign(LIMITS, before.values);
      reached = before.reached;
    },
  };
}
