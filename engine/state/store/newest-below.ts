import type { JobId } from "../../model/ids.ts";
import { ordinalOf } from "./pending-queue.ts";
import type { RecordTable } from "./record-table.ts";
import { NO_SLOT } from "./slot-lists.ts";
import type { StoredJob } from "./state-store.ts";

/**
 * The slot of the newest job before this ordinal. Searches from both ends, because the ordinal
 * belongs to a deleted job, usually one of the oldest.
 */
export function newestBelow(jobs: RecordTable<JobId, StoredJob>, ordinal: number): number {
  const isBelow = (slot: number): boolean => ordinalOf(jobs.at(slot).queueKey) < ordinal;
  let older = jobs.oldest;
  for (let slot = jobs.newest; slot !== NO_SLOT; slot = jobs.olderThan(slot)) {
    if (isBelow(slot)) return slot;
    if (!isBelow(older)) return jobs.olderThan(older);
    older = jobs.newerThan(older);
  }
  return NO_SLOT;
}
