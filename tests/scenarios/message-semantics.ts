import { NOBODY } from "../../engine/model/ids.ts";
import type { Core } from "../../engine/raft/core.ts";
import { onSnapshot } from "../../engine/raft/snapshot.ts";
import type { Message, Status } from "../../engine/raft/types.ts";

/** What a message means to who receives it, where etcd makes a difference that ours does not. */

/** The member has more of the leader's log than was known. */
export function isNewMatch({ progress }: Status, message: Message): boolean {
  if (message.kind !== "append-reply" || message.reject) return false;
  return progress.some(({ id, match }) => id === message.from && match < message.index);
}

/** Since a member was reported unreachable, only the refusal of a probe counts. */
export function isRejectionOfOldAppend({ progress, term }: Status, message: Message): boolean {
  if (message.kind !== "append-reply" || !message.reject || message.term > term) return false;
  return progress.some(({ id, match }) => id === message.from && match !== message.index);
}

/** An etcd follower does not vote for its current leader; ours does (P21). */
export function isVoteForLeader({ leader, term, role }: Status, message: Message): boolean {
  if (message.kind !== "vote" || message.transfer || message.term <= term) return false;
  return role === "follower" && leader !== NOBODY && message.from === leader;
}

/**
 * Nodes begin in term 0 with a snapshot of term 1. Sent before any election it is installed all the
 * same; ours believes in no snapshot from a later term than its sender's.
 */
export function hearFirst(core: Core, message: Message & { kind: "snapshot" }): void {
  onSnapshot(core, { ...message, term: message.snapshot.term });
}
