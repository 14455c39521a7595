/** The situations that the `store` layer must reach, and their minimum totals over 200 seeds. */
export const STORE_MINIMA = {
  /** By `nl rm`. */
  removedJobs: 1,
  removedElements: 1,
  /** Jobs that were submitted after their dependency had finished, or had been deleted. */
  lateFollowers: 1,
  orphans: 1,
  jobReruns: 1,
  partialReruns: 1,
  flowReruns: 1,
  /** Copies that a node gave up for lack of space. */
  lastCopiesDeleted: 1,
  otherCopiesDeleted: 1,
  /** Last copies among them on a node with the data of several users. */
  deletedAmongUsers: 1,
  /** Reports of a node on which the needed data alone exceeds the limit. */
  neededOverLimit: 1,
  /** Jobs that failed because an input was removed or lost. */
  failedWithoutInputs: 1,
  /** Copies that were deleted behind the node's back. */
  missingBlobs: 1,
  /** Bad copies that their own node found, and those that another node tried to read. */
  damageFoundLocally: 1,
  damageFoundRemotely: 1,
  /** Drains and leaves of a node with data, and those begun just after another holder died. */
  drainsWithData: 1,
  drainsAfterDeath: 1,
  workerLeaves: 1,
  /** Drains of a node with data that completed without naming any. */
  drainsChecked: 1,
} as const;

export type StoreCounter = keyof typeof STORE_MINIMA;
