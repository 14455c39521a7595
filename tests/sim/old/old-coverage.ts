/** The situations that the `old` layer must reach, and their minimum totals over 200 seeds. */
export const OLD_MINIMA = {
  /** Rises to the oldest level without some node. */
  forcedRises: 50,
  /** Stops after which the servers' logs had three different lengths. */
  unevenLogs: 30,
  /** Crashes of a server between the start of this version and the rise. */
  crashesBeforeRise: 50,
} as const;

export type OldCounter = keyof typeof OLD_MINIMA;
