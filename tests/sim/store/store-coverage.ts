/** The situations that the `store` layer must reach, and their minimum totals over 200 seeds. */
export const STORE_MINIMA = {
  /** By `nl rm`. */
  removedJobs: 200,
  removedElements: 50,
  /** Jobs that were submitted after their dependency had finished, or had been deleted. */
  lateFollowers: 350,
  orphans: 50,
  jobReruns: 150,
  partialReruns: 70,
  flowReruns: 150,
  /** With an edited definition, from a step, or of one step. */
  changedReruns: 50,
  /** Copies that a node gave up for lack of space. */
  lastCopiesDeleted: 700,
  otherCopiesDeleted: 1_500,
  /** Last copies among them on a node with the data of several users. */
  deletedAmongUsers: 600,
  /** Reports of a node on which the needed data alone exceeds the limit. */
  neededOverLimit: 500,
  /** Jobs that failed because an input was removed or lost. */
  failedWithoutInputs: 120,
  /** Copies that were deleted behind the node's back. */
  missingBlobs: 60,
  /** Bad copies that their own node found, and those that another node tried to read. */
  damageFoundLocally: 120,
  damageFoundRemotely: 150,
  /** Drains and leaves of a node with data, and those begun just after another holder died. */
  drainsWithData: 120,
  drainsAfterDeath: 30,
  workerLeaves: 3,
  /** Drains of a node with data that completed without naming any. */
  drainsChecked: 70,
} as const;

export type StoreCounter = keyof typeof STORE_MINIMA;
