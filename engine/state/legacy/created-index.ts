import { NEEDS_LEVEL, PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { Index } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";

/** A schedule continues the stored runs of an earlier one of its name, if they are its owner's. */
export function createdIndexBefore9({ state, index, principal }: Applying, id: string): Index {
  if (state.featureLevel < NEEDS_LEVEL) {
    return state.featureLevel < PIPELINES_LEVEL ? (0 as Index) : index;
  }
  const isOwn = (createdIndex: Index): boolean => {
    const { byTime, times } = state.scheduledJobs({ id, createdIndex });
    const latest = times.before(Number.POSITIVE_INFINITY);
    const jobIds = [...((latest && byTime.get(latest)) || [])];
    return jobIds.some((jobId) => state.jobs.get(jobId)?.principal === principal);
  };
  return state.relations.scheduled.indexes(id).find(isOwn) ?? index;
}
