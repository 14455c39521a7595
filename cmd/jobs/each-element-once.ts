import { elementIndexes, isArray, latestRunId } from "./select/current-jobs.ts";
import type { Selected } from "./select/selection.ts";

/** Omits a partial rerun if the rerun of an earlier selected array will have all of its elements. */
export function eachElementOnce(selected: readonly Selected[]): readonly Selected[] {
  const amended = Map.groupBy(
    selected.filter(({ replaced }) => replaced !== undefined),
    ({ id, job }) => (job ? latestRunId(job) : id),
  );
  return selected.filter(({ job }) => {
    if (job === null || !isArray(job)) return true;
    return !amended.get(latestRunId(job))?.some(({ job: earlier, replaced }) => {
      const isEarlier = earlier !== null && earlier.submittedIndex < job.submittedIndex;
      if (!isEarlier || typeof replaced !== "object") return false;
      return elementIndexes(job).every((index) => replaced.has(index));
    });
  });
}
