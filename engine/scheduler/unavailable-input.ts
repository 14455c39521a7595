import type { JobId, NodeId } from "../model/ids.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { isJobFinished } from "../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { lastNode, runsOf } from "./lost-work.ts";
import { rerunObstacle } from "./rerun-admission.ts";

/** How many elements of an array are checked; a blocking one is likely to be among them. */
const ELEMENTS_MAX = 1_000;

/**
 * Why an assigned job does not start: a dependency's artifacts are on an unreachable node. This is
 * brief if another node has a copy. Null when that is not the reason.
 */
export function unavailableInput(
  view: ClusterView,
  job: Job,
  suspects: ReadonlySet<NodeId>,
): string | null {
  if (job.state !== "assigned" && !view.waits.forItems.has(job.id)) return null;
  for (const { job: id } of specOf(job.spec).after) {
    const before = view.jobs.get(id as JobId);
    if (before === undefined) continue;
    const { artifacts, result } = specOf(before.spec);
    if (artifacts.length === 0 && result === "") continue;
    const silent = ranOn(view, before).find(
      (nodeId) => suspects.has(nodeId) || view.nodes.get(nodeId)?.liveness === "lost",
    );
    if (silent !== undefined) return wordsFor(view, before, silent);
  }
  return null;
}

function wordsFor(view: ClusterView, job: Job, nodeId: NodeId): string {
  const again = view.rerunsOf(job.id).find((one) => !isJobFinished(one));
  const left = `the output of ${specOf(job.spec).name || job.id}`;
  if (again !== undefined) {
    return `waits for ${again.id} to recompute ${left} on node ${nodeId}`;
  }
  const rejection = rerunObstacle(view, job);
  const waits = `waits for node ${nodeId}, which has ${left}`;
  return rejection === null ? waits : `${waits}: it cannot be rerun because ${rejection}`;
}

/** The newest run of each element counts. */
function ranOn(view: ClusterView, job: Job): readonly NodeId[] {
  const runs = runsOf(view, job);
  const { array } = specOf(job.spec);
  const parts =
    array === null
      ? [runs.map((run) => view.jobs.get(run))]
      : Array.from({ length: Math.min(array.count, ELEMENTS_MAX) }, (_, index) =>
          runs.map((run) => view.element(run, index)),
        );
  return parts.flatMap((part) => lastNode(part) ?? []);
}
