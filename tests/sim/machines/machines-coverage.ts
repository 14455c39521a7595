/** The situations that the `machines` layer must reach, and their minimum totals over 200 seeds. */
export const MACHINES_MINIMA = {
  /** Losses of a machine after which writes succeeded, and failed. */
  survivedLosses: 150,
  fatalLosses: 50,
  /** Losses that stopped a schedule, and that made a kept file unreadable. */
  stoppedSchedules: 30,
  unreadableFiles: 5,
  /** Jobs that started again on another machine. */
  failovers: 20,
  /** Rises of the level while a machine with a voter was down. */
  risesWithOutage: 10,
  /** Silent voters that a standby replaced. */
  replacedVoters: 10,
  /** Removals of one of three machines with servers. */
  shrinksToTwo: 5,
} as const;

export type MachinesCounter = keyof typeof MACHINES_MINIMA;
