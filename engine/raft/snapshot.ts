import { assert } from "../lib/assert.ts";
import { following, type Index, type PeerId } from "../model/ids.ts";
import { commitTo } from "./commit.ts";
import { type Core, send, trace } from "./core.ts";
import { answersLost } from "./damage.ts";
import { acknowledge, appendReply, followLeader } from "./follower.ts";
import { activate } from "./membership.ts";
import { greater, lesser, ZERO } from "./positions.ts";
import { becomeProbe, type Progress } from "./progress.ts";
import type { Message, Session, SnapshotCreated, SnapshotMeta } from "./types.ts";

/** A complete, verified snapshot has arrived (Raft §7). Contract 12. */
export function onSnapshot(core: Core, message: Message & { kind: "snapshot" }): void {
  followLeader(core, message.from);
  const { snapshot } = message;
  if (answersLost(core, message)) {
    const answer = { index: core.commit, reject: true, lost: true };
    send(core, appendReply(core, message, answer));
    return;
  }
  if (snapshot.term > message.term) return;
  if (snapshot.index > core.commit) {
    if (core.log.termAt(snapshot.index) === snapshot.term) commitTo(core, snapshot.index);
    else restore(core, snapshot);
  }
  acknowledge(core, message, core.commit);
}

/** Nothing of the old log is kept: what the snapshot does not match cannot be trusted (P33). */
function restore(core: Core, snapshot: SnapshotMeta): void {
  core.log.restore(snapshot);
  core.commit = snapshot.index;
  core.verified = snapshot.index;
  core.pendingConfs = [];
  // The outcome of these entries is unknown; their callers must look it up by ID.
  core.ownProposals = core.ownProposals.filter(({ last }) => last > snapshot.index);
  core.persist.install = { snapshot, seq: null };
  core.apply.restoring = snapshot.index;
  core.apply.handedOut = snapshot.index;
  core.apply.fetchId = 0;
  core.apply.fetched = null;
  trace(core, "restore");
  activate(core, snapshot.conf, snapshot.index);
}

/** On a leader, compaction keeps the entries that members will need next (P35). */
export function onSnapshotCreated(core: Core, created: SnapshotCreated): void {
  const { snapshot, keepFrom, serveFrom } = created;
  assert(snapshot.index <= core.applied, "a snapshot holds applied entries only");
  if (core.snapshot !== null && snapshot.index < core.snapshot.index) return;
  core.snapshot = snapshot;
  let from = lesser(keepFrom, following(snapshot.index));
  for (const progress of core.progress.values()) {
    from = lesser(from, firstNeeded(core, progress, serveFrom) ?? from);
  }
  if (from <= core.log.firstIndex) return;
  core.log.compactBefore(from);
  core.out.truncateLogBefore = from;
  trace(core, "compact");
}

/**
 * The first entry that a member needs: the one after the snapshot it is receiving, or after its
 * last acknowledgement. Null if the member is unreachable, or so far behind that a snapshot is
 * faster. After an election, a member whose progress is unknown may need everything.
 */
function firstNeeded(core: Core, progress: Progress, serveFrom: Index): Index | null {
  if (progress.state === "snapshot") return following(progress.pendingSnapshot);
  if (!progress.active && !progress.wasActive) return null;
  const first = greater(core.log.firstIndex, serveFrom);
  const needed = progress.match === ZERO ? first : following(progress.match);
  return needed < first ? null : needed;
}

/** The snapshot transfer finished or failed. Probe once the member responds again. */
export function onSnapshotSent(
  core: Core,
  sent: { readonly to: PeerId; readonly session: Session; readonly ok: boolean },
): void {
  const progress = core.role === "leader" ? core.progress.get(sent.to) : undefined;
  if (progress?.state !== "snapshot" || progress.session !== sent.session) return;
  if (!sent.ok) progress.pendingSnapshot = progress.match;
  becomeProbe(progress);
  progress.paused = true;
}
