import type { PeerId } from "../../../../engine/model/ids.ts";
import { type Checker, type Membership, must } from "../../checker.ts";

const NAME = "removals keep a quorum";

/**
 * A leaving voter is removed only if a majority of the remaining voters has been running since it
 * began to leave. O(leaving nodes)
 */
export function removalsKeepQuorum(members: Membership): Checker {
  /** By leaving node: the members that have been down ever since. */
  const downSince = new Map<PeerId, Set<PeerId>>();
  return {
    name: NAME,
    onNodeChanged: ({ peerId, seat: raftRole }) => {
      if (raftRole !== "leaving" || downSince.has(peerId)) return;
      const down = members.filter(({ status }) => status === null);
      downSince.set(peerId, new Set(down.map((member) => member.peerId)));
    },
    onStatus: ({ peerId }, { role, conf: { voters } }, before) => {
      for (const [leaver, down] of downSince) {
        down.delete(peerId);
        if (role !== "leader" || !before?.conf.voters.includes(leaver)) continue;
        const missing = voters.filter((id) => down.has(id));
        must(voters.includes(leaver) || missing.length * 2 < voters.length, NAME, () => {
          return `n${leaver} is removed although ${missing} of the remaining ${voters} are down`;
        });
      }
    },
  };
}
