import type { Job } from "../../../client/client.ts";

/** The flows to continue, and the jobs that are rerun by themselves. */
type ContinuedRuns = { readonly flowIds: readonly string[]; readonly others: readonly Job[] };

/**
 * The rerun of a step that did not complete would leave the steps after it unrun, so its run is
 * continued instead. That would not repeat a completed step, so a run with one among `finished`
 * has its jobs rerun as they were selected.
 */
export function continuedRuns(finished: readonly Job[]): ContinuedRuns {
  const runs = Map.groupBy(finished, runOfStep);
  const flowIds = [...runs].flatMap(([id, jobs]) =>
    id !== "" && jobs.every(needsRepair) ? id : [],
  );
  const continued = new Set(flowIds);
  return { flowIds, others: finished.filter((job) => !continued.has(runOfStep(job))) };
}

/** Any flow of a run stands for its newest one. */
const runOfStep = ({ origin, flow }: Job): string => origin?.flowId || flow;

const needsRepair = ({ state, spec }: Job): boolean =>
  state !== "completed" && spec?.allowFailure !== true;
