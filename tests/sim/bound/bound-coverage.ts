/** The situations that the `bound` layer must reach, and their minimum totals over 200 seeds. */
export const BOUND_MINIMA = {
  /** Tasks that ran to their end while their node was lost. */
  endedWhileLost: 40,
  /** Cancelled jobs that ended while their task could still run. */
  unconfirmedCancels: 20,
  /** Jobs that another machine took over. */
  takeOvers: 20,
} as const;

export type BoundCounter = keyof typeof BOUND_MINIMA;
