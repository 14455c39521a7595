import type { NlError } from "../../model/error-code.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { type Flow, flowById } from "../../state/flows/flow.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import type { Plan } from "../reruns/plan-rerun.ts";

/** A flow from below `ACCESS_LEVEL` may list another user's job that took the id of a step. */
export function rejectForeignJob(
  flow: Flow,
  { wanted, chosen }: Pick<Plan, "wanted" | "chosen">,
): NlError | null {
  const jobs = wanted.flatMap(({ name, earlier }) => (chosen.has(name) && earlier?.job) || []);
  const foreign = jobs.find((job) => !mayAccess(flow, job));
  return foreign === undefined ? null : rejectionError({ kind: "id-taken", id: foreign.id });
}

/** Below `PIPELINES_LEVEL` a partial rerun contains only the rerun jobs. */
export function largerFlow(view: ClusterView, flow: Flow): Flow | undefined {
  const [first] = flow.jobs;
  const before = first && memberOf(view, first.jobId, flow).earlier?.flow;
  const larger = flowById(view, before ?? "");
  return larger !== undefined && larger.jobs.length > flow.jobs.length ? larger : undefined;
}
