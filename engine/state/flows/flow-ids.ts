import type { JobId } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import { rejectJobIds } from "../access/id-owners.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Rejection } from "../command.ts";
import { flowById } from "./flow.ts";
import type { SubmittedFlow } from "./submitted-flow.ts";

/** The id of a flow or of a schedule run, and the job ids that are derived from it. */
type FlowIds = { readonly flowId: string; readonly jobIds: readonly JobId[] };

export const idsOf = ({ flowId, jobs }: SubmittedFlow): FlowIds => ({
  flowId,
  jobIds: jobs.map(({ jobId }) => jobId),
});

export function rejectFlowIds(
  view: ClusterView,
  principal: string,
  { flowId, jobIds }: FlowIds,
): Rejection | null {
  const known = flowById(view, flowId);
  if (known !== undefined && !mayAccess({ principal }, known)) {
    return { kind: "id-taken", id: flowId };
  }
  return rejectJobIds(view, principal, jobIds);
}
