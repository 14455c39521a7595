import type { Entry, PersistJob } from "../../engine/raft/types.ts";

/** A log after a write: a snapshot replaces it, entries what follows from the first of them. */
export function logAfter(log: readonly Entry[], job: PersistJob): readonly Entry[] {
  const from = job.snapshot !== null ? 0 : (job.entries[0]?.index ?? Number.POSITIVE_INFINITY);
  return [...log.filter(({ index }) => index < from), ...job.entries];
}

/** What etcd calls one Ready is one chunk of work, however often we took. */
export function mergeJobs(first: PersistJob | null, second: PersistJob): PersistJob {
  if (first === null) return second;
  return {
    seq: second.seq,
    hardState: second.hardState ?? first.hardState,
    entries: logAfter(first.entries, second),
    snapshot: second.snapshot ?? first.snapshot,
    fsync: first.fsync || second.fsync,
    isRepair: first.isRepair || second.isRepair,
  };
}
