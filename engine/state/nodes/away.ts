import type { Impairments } from "../../model/node/losses.ts";
import type { NodeRecord } from "../cluster-state.ts";

/** Why a node does no work. A busy node is not away, because it needs only time. */
export type AwayCause = "offline" | "drained" | "low on disk space";

export type AwayNode = { readonly node: NodeRecord; readonly cause: AwayCause };

/** `down` and `lowOnDisk` are what only the leader knows. The state has the lost and drained nodes. */
type Work = Partial<Pick<Impairments, "down" | "lowOnDisk">> & { readonly to: "start" | "finish" };

/**
 * Whether any of a job's nodes can start or finish it now. Absences, alerts, stranded runs and the
 * list of schedules that cannot run all decide by this, so that a new cause cannot be missing from
 * one of them. Apply calls it too, so a new cause that the state shows needs a feature level.
 *
 * Null if a node can. Otherwise all of `nodes`, each with its cause.
 */
export function awayAmong(nodes: readonly NodeRecord[], work: Work): readonly AwayNode[] | null {
  const away: AwayNode[] = [];
  for (const node of nodes) {
    const cause = causeOf(node, work);
    if (cause === null) return null;
    away.push({ node, cause });
  }
  return away;
}

/** A job that has started continues on a node that is drained or full. */
function causeOf(node: NodeRecord, { to, down, lowOnDisk }: Work): AwayCause | null {
  if (to === "start" && node.drain !== null) return "drained";
  if (node.liveness === "lost" || down?.has(node.id)) return "offline";
  return to === "start" && lowOnDisk?.has(node.id) ? "low on disk space" : null;
}
