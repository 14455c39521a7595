/** The situations that the `lease` layer must reach, and their minimum totals over 200 seeds. */
export const LEASE_MINIMA = {
  /** Pauses of a machine with running tasks, for longer than a node takes to be lost. */
  machinePauses: 20,
  /** Times that the leader stopped the tasks of an exempt node, and failed to. */
  localStops: 10,
  failedLocalStops: 3,
  /** Attempts that ended when their `lost_after` had passed. */
  lostAfterwards: 10,
  /** Exemptions that all nodes have given up. */
  endedExemptions: 10,
} as const;

export type LeaseCounter = keyof typeof LEASE_MINIMA;
