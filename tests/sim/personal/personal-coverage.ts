/** The situations that the `personal` layer must reach, and their minimum totals over 200 seeds. */
export const PERSONAL_MINIMA = {
  /** Jobs that completed on their owner's worker. */
  personalRuns: 400,
  /** Reports of other users' data that the leader answered. */
  falseClaims: 100,
  /** Calls with the certificate of a removed worker. */
  formerCalls: 50,
} as const;

export type PersonalCounter = keyof typeof PERSONAL_MINIMA;
