import { err, ok, type Result } from "../lib/result.ts";
import type { NodeId } from "../model/ids.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { capacitiesOf, demandOf } from "./capacity.ts";
import { unsuitedFor } from "./feasibility.ts";
import { reasonFor } from "./why-waiting.ts";

/**
 * The nodes of an `all_nodes` array, by name. A drained node was taken out on purpose. A lost, busy
 * or too small one still counts, so that the array does not succeed without it.
 */
export function matchingNodes(view: ClusterView, job: Job): Result<readonly NodeId[], string> {
  const { requirements } = demandOf(job);
  const nodes = capacitiesOf({ view }).map((capacity) => {
    const node = { ...capacity.node, liveness: "alive" } as const;
    return {
      id: node.id,
      obstacle: unsuitedFor({ ...capacity, node, machines: null }, requirements),
    };
  });
  const matching = nodes.filter(({ obstacle }) => obstacle === null).map(({ id }) => id);
  if (matching.length > 0) return ok(matching);
  const [first] = nodes;
  const example = first?.obstacle ? `; ${first.id}: ${reasonFor(first.obstacle)}` : "";
  return err(`no node matches${example}`);
}
