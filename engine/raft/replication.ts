import { following, type PeerId } from "../model/ids.ts";
import { advanceCommit } from "./commit.ts";
import type { Core } from "./core.ts";
import { nextSession } from "./membership.ts";
import { ZERO } from "./positions.ts";
import {
  becomeProbe,
  becomeReplicate,
  noteAcknowledged,
  noteRejected,
  openSession,
  type Progress,
} from "./progress.ts";
import { confirmReads } from "./read-index.ts";
import { sendTimeoutNowWhenCaughtUp } from "./transfer.ts";
import type { Message } from "./types.ts";

type AppendReply = Message & { kind: "append-reply" };
type HeartbeatReply = Message & { kind: "heartbeat-reply" };

/** The progress of a reply's sender; null for unknown peers and for older sessions (P11). */
function progressOf(core: Core, reply: AppendReply | HeartbeatReply): Progress | null {
  if (core.role !== "leader") return null;
  const progress = core.progress.get(reply.from);
  if (progress === undefined || progress.session !== reply.session) return null;
  progress.lag = reply.lag;
  return progress;
}

export function onAppendReply(core: Core, reply: AppendReply): void {
  const progress = progressOf(core, reply);
  if (progress === null) return;
  if (reply.lost) restartSession(core, progress);
  else if (reply.reject) onRejected(core, progress, reply);
  else onAcknowledged(core, progress, reply);
}

export function onHeartbeatReply(core: Core, reply: HeartbeatReply): void {
  const progress = progressOf(core, reply);
  if (progress === null || isLate(core, reply)) return;
  progress.active = true;
  if (reply.lost) {
    restartSession(core, progress);
    return;
  }
  progress.paused = false;
  // An append or its reply may have been lost, or the window may be stuck, so probe (P41).
  progress.askAgain = progress.match < core.log.lastIndex || progress.state === "probe";
  if (reply.readSeq > progress.readAck && reply.readSeq <= core.reads.seq) {
    progress.readAck = reply.readSeq;
    confirmReads(core);
  }
}

/**
 * A reply that is two quorum checks late does not prove that its sender is still alive. A damaged
 * member confirms no round and reports none.
 */
const isLate = (core: Core, { readSeq }: HeartbeatReply): boolean =>
  readSeq !== 0 && readSeq <= core.reads.oldSeq;

function onAcknowledged(core: Core, progress: Progress, reply: AppendReply): void {
  if (reply.index > core.log.lastIndex) return;
  const hasAdvanced = noteAcknowledged(progress, reply.index);
  const isFound = progress.state === "probe" && (hasAdvanced || progress.match === reply.index);
  if (isFound) becomeReplicate(progress);
  // Any snapshot that lets replication resume will do, not only the one that was sent (P34).
  if (progress.state === "snapshot" && progress.match + 1 >= core.log.firstIndex) {
    becomeReplicate(progress);
  }
  if (hasAdvanced) {
    progress.active = true;
    if (progress.commitInDoubt) progress.sentCommit = ZERO;
    advanceCommit(core);
  }
  // The commit index sent before contact was lost may be lost too.
  if (hasAdvanced || isFound) sendTimeoutNowWhenCaughtUp(core, progress.id);
}

function onRejected(core: Core, progress: Progress, reply: AppendReply): void {
  const isProbing = progress.state === "probe" && progress.next - 1 === reply.index;
  if (isProbing && reply.index === progress.match && reply.index > 0) {
    // The member rejects exactly what it had acknowledged, so it has lost entries (contract 16).
    restartSession(core, progress);
    return;
  }
  const hint = core.log.conflictHint(reply.hintIndex, reply.hintTerm);
  const at = reply.hintTerm > 0 ? hint.index : reply.hintIndex;
  if (noteRejected(progress, reply.index, at)) progress.active = true;
}

function restartSession(core: Core, progress: Progress): void {
  progress.active = true;
  openSession(progress, nextSession(core), following(core.log.lastIndex));
}

/** The transport lost contact: what was in flight may be gone. */
export function onUnreachable(core: Core, peer: PeerId): void {
  const progress = core.role === "leader" ? core.progress.get(peer) : undefined;
  if (progress === undefined) return;
  progress.wasActive = false;
  if (progress.state === "replicate") becomeProbe(progress);
}
