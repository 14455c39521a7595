import type { PeerId } from "../../engine/model/ids.ts";
import { allMembers } from "../../engine/raft/conf.ts";
import { confAfter } from "../../engine/raft/conf-after.ts";
import type { ConfState } from "../../engine/raft/types.ts";
import type { Member, Membership } from "./checker.ts";
import type { AnyCluster } from "./cluster.ts";

/**
 * The current and possible configurations according to the nodes' logs, and their fault tolerance.
 */
export class Quorums {
  readonly #cluster: AnyCluster;

  constructor(cluster: AnyCluster) {
    this.#cluster = cluster;
  }

  configurations(): readonly ConfState[] {
    const { observer } = this.#cluster;
    const inService = observer.members.filter(({ peerId }) => !this.#cluster.isRetired(peerId));
    return inService.flatMap(pendingOf);
  }

  /** In a configuration that is active somewhere, or may become so. */
  isMember(peer: PeerId): boolean {
    return this.configurations().some((conf) => allMembers(conf).includes(peer));
  }

  /**
   * Whether `victims` can all lose their disks: each half in which they vote keeps a quorum, even
   * without the members that are about to leave.
   */
  canLose(victims: readonly PeerId[], leaving: ReadonlySet<PeerId> = new Set()): boolean {
    const { members } = this.#cluster.observer;
    return this.configurations().every((conf) => {
      return [conf.voters, conf.votersOutgoing].every((half) => {
        const isUnavailable = (id: PeerId): boolean => victims.includes(id) || leaving.has(id);
        const unavailable = half.filter((id) => isUnavailable(id) || isUnhealthy(members, id));
        return !half.some((id) => victims.includes(id)) || unavailable.length * 2 < half.length;
      });
    });
  }

  /** False: disks were lost while a change was under way, and too few voters are well. */
  get areWell(): boolean {
    const { members } = this.#cluster.observer;
    return this.configurations().every((conf) => keepsQuorum(conf, members));
  }
}

/** Whether every half of it has more than half of its voters well. */
export const keepsQuorum = (conf: ConfState, members: Membership): boolean =>
  [conf.voters, conf.votersOutgoing].every((half) => {
    const unhealthy = half.filter((id) => isUnhealthy(members, id));
    return half.length === 0 || unhealthy.length * 2 < half.length;
  });

const isUnhealthy = (members: Membership, id: PeerId): boolean => {
  const member = members[id - 1];
  return member === undefined || member.isLost || member.disk.isDamaged;
};

/** Every configuration in a node's log that is or may become active. */
function configurationsOf({ disk: { written } }: Member): readonly ConfState[] {
  let conf = written.snapshot?.conf;
  if (conf === undefined) return [];
  const all = [conf];
  for (const entry of written.confEntries()) {
    conf = confAfter(conf, entry);
    all.push(conf);
  }
  return all;
}

/** The newest two: the last of the log may not be committed. */
const pendingOf = (member: Member): readonly ConfState[] => configurationsOf(member).slice(-2);
