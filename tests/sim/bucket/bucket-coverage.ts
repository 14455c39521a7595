/** The situations that the `bucket` layer must reach, and their minimum totals over 200 seeds. */
export const BUCKET_MINIMA = {
  storedObjects: 1_000,
  deletedObjects: 100,
  /** Objects that a node fetched. */
  readObjects: 20,
  bucketOutages: 20,
  /** Restarts of a server with other settings. */
  changedSettings: 100,
  /** Runs in which one server's mistake is never corrected. */
  keptMistakes: 10,
  bucketMoves: 10,
  bucketsTurnedOff: 1,
  /** Times that recorded objects were reported as not found. */
  missingReported: 10,
} as const;

export type BucketCounter = keyof typeof BUCKET_MINIMA;
