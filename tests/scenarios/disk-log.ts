import type { Entry, PersistJob } from "../../engine/raft/types.ts";

/**
 * The log after a write. A snapshot replaces it; entries replace everything from their first index
 * on.
 */
export function logAfter(log: readonly Entry[], job: PersistJob): readonly Entry[] {
  const from = job.snapshot !== null ? 0 : (job.entries[0]?.index ?? Number.POSITIVE_INFINITY);
  return [...log.filter(({ index }) => index < from), ...job.entries];
}

/** Merges jobs, because one Ready of etcd may correspond to several of our takes. */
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
