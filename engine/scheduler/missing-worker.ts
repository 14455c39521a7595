import { firstLack, lacks, type Need } from "../model/jobs/constraints.ts";
import { accountNeedsAdmin, REJOIN_WORKER } from "../model/jobs/here.ts";
import { teamNameOf } from "../model/users/team-name.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import type { NodeRequirements } from "../state/store/demand.ts";

const NEEDS_ADMIN =
  "your personal worker requires the admin role: submit the job or apply its schedule again with " +
  "that role, and cancel the runs that wait";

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
  if (machine === undefined || isTeam) return null;
  const isOffered = nodes.some(
    (node) => mayReceive(node, requirements) && firstLack(needs, node.labels, principal) === null,
  );
  if (isOffered) return null;
  if (requirements.isLesser) return NEEDS_ADMIN;
  const reserved = nodes.find((node) => lacksOnlyRole(node, needs, principal));
  if (reserved !== undefined) {
    return (
      `${reserved.id} requires the admin role: submit the job or apply its schedule again with that role, ` +
      `and cancel the runs that wait; if you have lost the role, ${REJOIN_WORKER}`
    );
  }
  return requires.length > 0 ? null : `run nl worker up on ${machine.replaceAll(",", " or ")}`;
}

/** Whether this is the user's own worker, which would accept the job from an administrator. */
const lacksOnlyRole = (node: NodeRecord, needs: readonly Need[], principal: string): boolean =>
  node.owner === principal &&
  accountNeedsAdmin(node.labels, principal) &&
  lacks(needs, node.labels, principal).every(({ machine }) => machine === undefined);
