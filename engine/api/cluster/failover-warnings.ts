import type { PeerStatus } from "../../../proto/gen/nl/v1/cluster.ts";
import type { NodeId } from "../../model/ids.ts";
import { hasVote } from "../../model/node/peer-role.ts";
import type { DigestCache } from "./digest-cache.ts";

/** The problems of servers that respond to the leader, but cannot make up for a lost one. */
export function failoverWarnings(digests: DigestCache, peers: readonly PeerStatus[]): string[] {
  return [...diskWarnings(digests, peers.filter(hasVote)), ...linkWarnings(digests, peers)];
}

/** A follower that cannot write still responds, so the leader stays although nothing commits. */
function diskWarnings(digests: DigestCache, voters: readonly PeerStatus[]): string[] {
  const up = voters.filter(({ active }) => active).map(({ nodeId }) => nodeId as NodeId);
  if (up.length === voters.length || 2 * up.length <= voters.length) return [];
  const contacts = digests.contacts();
  const low = up.filter((id) => contacts.get(id)?.lowOnDisk);
  if (2 * (up.length - low.length) > voters.length) return [];
  return [
    `the quorum needs ${low.join(", ")}, so all writes and schedules wait while a disk is full there; free disk space first`,
  ];
}

function linkWarnings(digests: DigestCache, peers: readonly PeerStatus[]): string[] {
  return [...digests.unreachable()].flatMap(([from, ids]) => {
    const names = peers
      .filter(({ nodeId, active }) => active && ids.some((id) => id === nodeId))
      .map(({ nodeId, address }) => `${nodeId} (${address})`);
    if (names.length === 0) return [];
    return `${from} cannot connect to ${names.join(", ")}, which can prevent a failover; check the firewalls and routes between them`;
  });
}
