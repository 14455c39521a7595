import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView } from "../cluster-state.ts";
import { type Flow, flowById, partialReruns } from "../flows/flow.ts";
import { perState } from "../per-state.ts";

const firstFlows = perState(() => new Map<string, string>());
const lastFlows = perState(() => new Map<string, Flow>());

/** The partial rerun that continues a flow. Of two that raced, the later one counts. */
const nextFlow = (view: ClusterView, id: string): Flow | undefined =>
  partialReruns(view, id)
    .toSorted((a, b) => a.submittedAt - b.submittedAt)
    .at(-1);

/** Whether a flow keeps steps of an earlier one, and so belongs to the same run. */
export const isPartialRerun = ({ progress }: Flow): boolean => Boolean(progress?.rerunOf);

/** The flow and those that it continues, newest first. */
export function continuedFlows(view: ClusterView, flow: Flow): readonly Flow[] {
  const flows = new Set([flow]);
  // A set's iterator also visits what is added meanwhile.
  for (const { progress } of flows) {
    const earlier = flowById(view, progress?.rerunOf ?? "");
    if (earlier !== undefined && mayAccess(flow, earlier)) flows.add(earlier);
  }
  return [...flows];
}

/** The id of the flow that a run began with. Its record may have been evicted. */
export function firstFlowId(view: ClusterView, flowId: string): string {
  const known = firstFlows(view);
  const ids = new Set([flowId]);
  let first = flowId;
  for (const id of ids) {
    first = known.get(id) ?? id;
    const earlier = known.has(id) ? "" : flowById(view, id)?.progress?.rerunOf;
    if (earlier) ids.add(earlier);
  }
  for (const id of ids) known.set(id, first);
  return first;
}

/** The newest flow of a run: the last of the partial reruns that continue this one, or itself. */
export function lastFlow(view: ClusterView, flow: Flow): Flow {
  const known = lastFlows(view);
  const ids = new Set([flow.id]);
  let last = flow;
  for (const id of ids) {
    const next = known.get(id) ?? nextFlow(view, id);
    if (next === undefined || !mayAccess(flow, next)) break;
    last = next;
    if (!known.has(id)) ids.add(next.id);
  }
  ids.delete(last.id);
  for (const id of ids) known.set(id, last);
  return last;
}
