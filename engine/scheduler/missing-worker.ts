import { firstLack } from "../model/constraints.ts";
import { teamNameOf } from "../model/users/team-name.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import type { NodeRequirements } from "../state/store/demand.ts";

/**
 * The step that gives a job with `here` its owner's account on its machine. Null if a node offers
 * that already, or if a new personal worker would not get the job.
 */
export function missingWorker(
  nodes: readonly NodeRecord[],
  requirements: NodeRequirements,
): string | null {
  const { principal, requires } = requirements;
  const needs = requirements.needs.filter(({ field }) => field === "here");
  const machine = needs.find((need) => need.machine)?.machine;
  const isTeam = teamNameOf(principal.replace(/^user\//, "")) !== null;
  if (machine === undefined || isTeam || requires.length > 0) return null;
  const isOffered = nodes.some(
    (node) => mayReceive(node, requirements) && firstLack(needs, node.labels, principal) === null,
  );
  return isOffered ? null : `run nl worker up on ${machine.replaceAll(",", " or ")}`;
}
