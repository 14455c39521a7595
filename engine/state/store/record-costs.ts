/**
 * The heap that the state needs for one record and its index entries, in bytes. The sizes of the
 * record's values are added to these. `record-costs.test.ts` compares the sum with the real heap.
 */
export const RECORD_COSTS = {
  job: 150,
  attempt: 350,
  spec: 150,
  record: 200,
  /** The entries of a job in the indexes of its schedule. */
  scheduled: 550,
  /** A step in the record of its flow. A running flow has two records, and a deleted one keeps one. */
  step: 310,
  /** The connections and the session of a worker node on the leader. */
  worker: 128 * 1024,
  /** With its values, which are stored in columns. */
  tombstone: 64,
  /** What an unfinished job adds by running once, which nothing can prevent after its submission. */
  firstRun: 1_050,
} as const;

/** The values of a job that has not started. */
const WAITING_VALUE_BYTES = 150;

/** One record of a scheduled run, with its values. */
export const RUN_RECORD_BYTES = 450;

/** What a new job adds to the state, if no other job has its spec. */
export const jobCost = (specBytes: number): number =>
  RECORD_COSTS.job + WAITING_VALUE_BYTES + RECORD_COSTS.firstRun + RECORD_COSTS.spec + specBytes;
