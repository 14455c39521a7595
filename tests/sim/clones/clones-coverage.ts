/** The situations that the `clones` layer must reach, and their minimum totals over 200 seeds. */
export const CLONES_MINIMA = {
  /** Machines that stopped, because another instance of their node was running. */
  rejectedCopies: 200,
  /** Copies that replaced a machine that was off or cut off. */
  admittedCopies: 50,
  /** Attempts of a copy that had to give way to the machine at the recorded address. */
  interruptedByOriginal: 50,
  workerReboots: 200,
} as const;

export type ClonesCounter = keyof typeof CLONES_MINIMA;
