import { BOUND_MINIMA, type BoundCounter } from "./bound/bound-coverage.ts";
import { BUCKET_MINIMA, type BucketCounter } from "./bucket/bucket-coverage.ts";
import { CLONES_MINIMA, type ClonesCounter } from "./clones/clones-coverage.ts";
import { FAULTS, type Fault } from "./fault.ts";
import { LEASE_MINIMA, type LeaseCounter } from "./lease/lease-coverage.ts";
import { MACHINES_MINIMA, type MachinesCounter } from "./machines/machines-coverage.ts";
import { OLD_MINIMA, type OldCounter } from "./old/old-coverage.ts";
import { PERSONAL_MINIMA, type PersonalCounter } from "./personal/personal-coverage.ts";
import { STORE_MINIMA, type StoreCounter } from "./store/store-coverage.ts";

/** How often each fault and situation occurred in one run. Too little coverage fails a batch. */
export type Coverage = Record<
  | Fault
  | StoreCounter
  | BucketCounter
  | BoundCounter
  | ClonesCounter
  | LeaseCounter
  | OldCounter
  | MachinesCounter
  | PersonalCounter,
  number
> & {
  /** Jobs that completed on a temporary worker. */
  temporaryRuns: number;
  elections: number;
  crashes: number;
  torn: number;
  damaged: number;
  messages: number;
  events: number;
  acked: number;
  reads: number;
  finished: number;
  cancelled: number;
  collected: number;
  fired: number;
  /** Jobs that got a node after others, and those that never will. */
  followed: number;
  givenUp: number;
  elements: number;
  /** Attempts that were assigned ahead, and those of them that were recalled. */
  ahead: number;
  recalled: number;
  aheadOnWorker: number;
  aheadOfQuota: number;
  aheadOfMaxParallel: number;
  recalledForPriority: number;
  /** Of the jobs that fail on one node: trials there, and those that completed with or without a retry. */
  trials: number;
  retriedElsewhere: number;
  spared: number;
  recalledByPause: number;
  nodeAlerts: number;
  recordsWithoutJobs: number;
  drainedInQueue: number;
  cancelledInQueue: number;
  lostInQueue: number;
  held: number;
  lostNodes: number;
  heldByHost: number;
  reruns: number;
  drains: number;
  wiped: number;
  truncations: number;
  snapshots: number;
  snapshotsSent: number;
  snapshotsBroken: number;
  restores: number;
  /** Schedules that lost the files of a kept run. */
  keptLosses: number;
  /** Runs that have stored their result for the next one. */
  carriedResults: number;
  levelRises: number;
  crashesInRestore: number;
  confChanges: number;
  joints: number;
  explicitJoints: number;
  promotions: number;
  removals: number;
  removedLeaders: number;
  rejectedStores: number;
  readmissions: number;
  rejectedConfs: number;
  transfersWon: number;
  transfersLost: number;
  diskFailures: number;
  rejectedReads: number;
  dropped: number;
  repaired: number;
  abas: number;
  reopenedSessions: number;
  disturbances: number;
  stranded: number;
  rejectedRaises: number;
  stallStepDowns: number;
  quorumStepDowns: number;
  duplicateCommands: number;
  lostAnswers: number;
  undecided: number;
  joins: number;
  expulsions: number;
  /** Attempts that started with the files of other jobs. */
  staged: number;
  copiedBlobs: number;
  damagedBlobs: number;
  trimmedBlobs: number;
  removedBlobs: number;
  doubled: number;
  overtaken: number;
};

const zeros = <Key extends string>(keys: readonly Key[]): Record<Key, number> =>
  Object.fromEntries(keys.map((key) => [key, 0])) as Record<Key, number>;

export const noCoverage = (): Coverage => ({
  ...zeros(FAULTS),
  ...zeros(Object.keys(STORE_MINIMA) as StoreCounter[]),
  ...zeros(Object.keys(BUCKET_MINIMA) as BucketCounter[]),
  ...zeros(Object.keys(CLONES_MINIMA) as ClonesCounter[]),
  ...zeros(Object.keys(LEASE_MINIMA) as LeaseCounter[]),
  ...zeros(Object.keys(MACHINES_MINIMA) as MachinesCounter[]),
  ...zeros(Object.keys(OLD_MINIMA) as OldCounter[]),
  ...zeros(Object.keys(PERSONAL_MINIMA) as PersonalCounter[]),
  ...zeros(Object.keys(BOUND_MINIMA) as BoundCounter[]),
  temporaryRuns: 0,
  elections: 0,
  crashes: 0,
  torn: 0,
  damaged: 0,
  messages: 0,
  events: 0,
  acked: 0,
  reads: 0,
  finished: 0,
  cancelled: 0,
  collected: 0,
  fired: 0,
  followed: 0,
  givenUp: 0,
  elements: 0,
  ahead: 0,
  recalled: 0,
  aheadOnWorker: 0,
  aheadOfQuota: 0,
  aheadOfMaxParallel: 0,
  recalledForPriority: 0,
  trials: 0,
  retriedElsewhere: 0,
  spared: 0,
  recalledByPause: 0,
  nodeAlerts: 0,
  recordsWithoutJobs: 0,
  drainedInQueue: 0,
  cancelledInQueue: 0,
  lostInQueue: 0,
  held: 0,
  lostNodes: 0,
  heldByHost: 0,
  reruns: 0,
  drains: 0,
  wiped: 0,
  truncations: 0,
  snapshots: 0,
  snapshotsSent: 0,
  snapshotsBroken: 0,
  restores: 0,
  keptLosses: 0,
  carriedResults: 0,
  levelRises: 0,
  crashesInRestore: 0,
  confChanges: 0,
  joints: 0,
  explicitJoints: 0,
  promotions: 0,
  removals: 0,
  removedLeaders: 0,
  rejectedStores: 0,
  readmissions: 0,
  rejectedConfs: 0,
  transfersWon: 0,
  transfersLost: 0,
  diskFailures: 0,
  rejectedReads: 0,
  dropped: 0,
  repaired: 0,
  abas: 0,
  reopenedSessions: 0,
  disturbances: 0,
  stranded: 0,
  rejectedRaises: 0,
  stallStepDowns: 0,
  quorumStepDowns: 0,
  duplicateCommands: 0,
  lostAnswers: 0,
  undecided: 0,
  joins: 0,
  expulsions: 0,
  staged: 0,
  copiedBlobs: 0,
  damagedBlobs: 0,
  trimmedBlobs: 0,
  removedBlobs: 0,
  doubled: 0,
  overtaken: 0,
});
