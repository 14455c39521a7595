import type { JobId } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import { memberOf } from "./find-lineage.ts";
import type { Lineage } from "./lineage.ts";
import { isRecomputation } from "./run.ts";

/**
 * The failed runs that a job's lineage no longer reports, because a later run has taken over all
 * that they did not complete. The first run in a new flow takes over from the earlier flow.
 */
export function replacedFailures(view: ClusterView, id: JobId): readonly JobId[] {
  const run = memberOf(view, id);
  const { lineage, earlier } = run;
  const isInNewFlow = earlier !== null && earlier.lineage !== lineage;
  const before = isInNewFlow ? failedRuns(earlier.lineage) : [];
  const own = lineage.runs.length === 1 ? [] : failedRuns(lineage);
  const latest = lineage.latest();
  return [
    ...before.filter(({ order }) => order < run.order),
    ...own.filter((one) => !latest.holdsFailure(one)),
  ].map((one) => one.id);
}

/** A failed recomputation is a failure of its own. */
const failedRuns = ({ runs }: Lineage) =>
  runs.filter((run) => run.state === "failed" && !isRecomputation(run));
