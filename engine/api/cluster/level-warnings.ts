import type { PeerStatus } from "../../../proto/gen/nl/v1/cluster.ts";
import { unreachable } from "../../lib/assert.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import { isLevelHeld } from "../../state/cluster/level-hold.ts";
import { type OldRaisePlan, planOldRaise } from "../../state/cluster/plan-old-raise.ts";
import { isOldNode } from "../../state/nodes/old-nodes.ts";
import { validityOf } from "../access/validity.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** The warning of a cluster below `OLDEST_LEVEL`, with what it waits for. */
export function closedWarning(context: ApiContext, peers: readonly PeerStatus[]): string {
  const { replica, version, nodeId } = context;
  const { view } = replica;
  const silent = peers.filter((peer) => !peer.active && peer.nodeId !== nodeId);
  const down = new Set(silent.map((peer) => peer.nodeId as NodeId));
  const plan = planOldRaise({ view, conf: replica.status().raft.conf, down, version });
  // A server registers through the leader, so without one even this server counts as older.
  const awaited = !context.leadership.leaderNode()
    ? "start a majority of its voters with this version"
    : describe(plan);
  return (
    `the cluster is at feature level ${view.featureLevel}, and runs and shows no jobs until it ` +
    `has risen to ${OLDEST_LEVEL}; ${awaited} (nl help upgrades)`
  );
}

/** The nodes that get no work, and what holds back the feature level. A node may be down for good. */
export function levelWarnings(context: ApiContext): readonly string[] {
  const { view } = context.replica;
  const old = [...view.commonNodes.values()].filter(isOldNode);
  const found = old.map(
    ({ id, version }) =>
      `${id} last ran nl ${version}, and gets no work; start it with this version, or remove it: ` +
      `nl cluster leave ${id}`,
  );
  const cause = view.featureLevel < FEATURE_LEVEL ? heldBackBy(context) : null;
  return cause === null ? found : [...found, `feature level ${view.featureLevel}; ${cause}`];
}

function heldBackBy(context: ApiContext): string | null {
  const { view } = context.replica;
  // Level 0 is a bootstrap node that has not registered its feature level yet.
  const older = [...view.commonNodes.values()].filter(
    (node) => node.featureLevel > 0 && node.featureLevel < FEATURE_LEVEL,
  );
  if (older.length > 0) {
    const what = older.length === 1 ? "runs an older nl or holds" : "run an older nl or hold";
    return `${older.map(({ id }) => id).join(", ")} ${what} it back`;
  }
  return isLevelHeld(view, validityOf(context))
    ? "an unfinished upgrade holds it back (nl help upgrades)"
    : view.upward.awaitedWork(view);
}

function describe(plan: OldRaisePlan): string {
  switch (plan.kind) {
    case "raise":
      return "it is rising now";
    case "force":
      return `it will rise in a few seconds, without ${plan.nodeIds.join(", ")}`;
    case "await-restart":
      return `it waits for ${plan.nodeIds.join(", ")} to run this version, or to be stopped`;
    case "await-quorum":
      return `start a majority of its voters with this version: ${plan.nodeIds.join(", ")} did not register`;
    default:
      return unreachable(plan);
  }
}
