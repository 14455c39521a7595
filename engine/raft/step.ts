import { unreachable } from "../lib/assert.ts";
import { NOBODY } from "../model/ids.ts";
import { isMember } from "./conf.ts";
import { type Core, send, trace } from "./core.ts";
import { onTimeoutNow, onVote, onVoteReply } from "./election.ts";
import { appendReply, onAppend, onHeartbeat } from "./follower.ts";
import { ZERO } from "./positions.ts";
import { onReadIndex, onReadIndexReply } from "./read-index.ts";
import { onAppendReply, onHeartbeatReply } from "./replication.ts";
import { becomeFollower } from "./role.ts";
import { onSnapshot } from "./snapshot.ts";
import type { Message } from "./types.ts";

type FromLeader = Message & { kind: "append" | "heartbeat" | "snapshot" };

/** Total: whatever a peer sends, however late or often, leaves a valid state (contract 2). */
export function onMessage(core: Core, message: Message): void {
  if (message.to !== core.id || message.from === core.id) return;
  trace(core, "receive", message);
  // A current quorum confirms reads, so the terms of sender and receiver do not matter.
  if (message.kind === "read-index-reply") onReadIndexReply(core, message);
  else if (message.term < core.term) onOlderTerm(core, message);
  else if (message.term === core.term || enterNewerTerm(core, message)) dispatch(core, message);
}

/** Returns false when the message is to be ignored. */
function enterNewerTerm(core: Core, message: Message): boolean {
  if (message.kind === "vote") {
    if (!message.transfer && hearsAnotherLeader(core, message)) return false;
    if (message.pre) return true;
  }
  if (isReplyFromNonMember(core, message)) return false;
  // A granted pre-vote carries the proposed term, which no node has entered yet.
  if (message.kind === "vote-reply" && message.pre && message.granted) return true;
  becomeFollower(core, message.term, isFromLeader(message) ? message.from : NOBODY);
  return true;
}

/**
 * A removed node may reply to earlier messages with a higher term from its own campaigns. That must
 * not depose the leader (P16).
 */
const isReplyFromNonMember = (core: Core, { kind, from }: Message): boolean =>
  (kind === "append-reply" || kind === "heartbeat-reply" || kind === "vote-reply") &&
  !isMember(core.conf, from);

/**
 * Leader stickiness: a node that heard its leader within an election timeout ignores elections, so
 * a partitioned or removed member cannot disrupt the cluster (thesis §4.2.3). A request from the
 * leader itself is exempt, since it has stepped down (P21).
 */
const hearsAnotherLeader = (core: Core, vote: Message & { kind: "vote" }): boolean =>
  core.options.checkQuorum &&
  core.leader !== NOBODY &&
  core.leader !== vote.from &&
  core.electionElapsed < core.options.electionTicks;

const isFromLeader = (message: Message): message is FromLeader =>
  message.kind === "append" || message.kind === "heartbeat" || message.kind === "snapshot";

function onOlderTerm(core: Core, message: Message): void {
  if (isFromLeader(message)) informOldLeader(core, message);
  // A real candidate learns the term by itself; a pre-vote candidate must be sent it.
  else if (message.kind === "vote" && message.pre) rejectPreVote(core, message);
  else if (message.kind === "read-index") onReadIndex(core, message);
}

/**
 * Send a stale leader the current term. Otherwise a node whose term grew during a partition could
 * never follow again, and stickiness prevents it from being elected (P19).
 */
function informOldLeader(core: Core, message: FromLeader): void {
  if (!core.options.preVote && !core.options.checkQuorum) return;
  send(core, appendReply(core, message, { index: ZERO, reject: true, lost: false }));
}

function rejectPreVote(core: Core, { from }: Message): void {
  const answer = { pre: true, granted: false };
  send(core, { kind: "vote-reply", from: core.id, to: from, term: core.term, ...answer });
}

function dispatch(core: Core, message: Message): void {
  // A term has only one leader, so ignore any other node that claims to be it.
  if (core.role === "leader" && isFromLeader(message)) return;
  switch (message.kind) {
    case "vote":
      onVote(core, message);
      return;
    case "vote-reply":
      onVoteReply(core, message);
      return;
    case "append":
      onAppend(core, message);
      return;
    case "heartbeat":
      onHeartbeat(core, message);
      return;
    case "snapshot":
      onSnapshot(core, message);
      return;
    case "append-reply":
      onAppendReply(core, message);
      return;
    case "heartbeat-reply":
      onHeartbeatReply(core, message);
      return;
    case "timeout-now":
      onTimeoutNow(core, message);
      return;
    case "read-index":
      onReadIndex(core, message);
      return;
    case "read-index-reply":
      return;
    default:
      unreachable(message);
  }
}
