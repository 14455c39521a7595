import { assert } from "../lib/assert.ts";
import { following, type Index, NOBODY, type PeerId } from "../model/ids.ts";
import { allMembers, applyConfChange, isJoint, isVoter } from "./conf.ts";
import { decodeConfChange, encodeConfChange } from "./conf-codec.ts";
import { type Core, trace } from "./core.ts";
import { appendOwn } from "./own-entries.ts";
import { greater, ZERO } from "./positions.ts";
import { createProgress, openSession } from "./progress.ts";
import { confirmReads } from "./read-index.ts";
import { endTransfer } from "./transfer.ts";
import type { ConfChange, ConfState, Entry } from "./types.ts";

const LEAVE: ConfChange = { changes: [], transition: "auto", context: new Uint8Array(0) };

/**
 * One change at a time, and only after everything before this leader's first entry is committed.
 * Any node with a change in its log then has the previous one active (P12, P13).
 */
export const canChangeConf = (core: Core): boolean =>
  core.pendingConfs.length === 0 && core.commit >= core.electionIndex;

/** A voter that is far behind would stall every commit that needs it (P18). */
export function isPromotionTooEarly(core: Core, change: ConfChange): boolean {
  return change.changes.some(({ op, id }) => {
    if (op !== "voter" || id === core.id || isVoter(core.conf, id)) return false;
    const match = core.progress.get(id)?.match ?? ZERO;
    return core.log.lastIndex - match > core.options.learnerPromoteLag;
  });
}

export function appendConf(core: Core, change: ConfChange): Entry {
  const entry = appendOwn(core, "conf", encodeConfChange(change));
  core.pendingConfs.push({ index: entry.index, change });
  return entry;
}

/** Records a configuration entry just appended to a follower's log, and ignores other entries. */
export function notePendingConf(core: Core, entry: Entry): void {
  if (entry.kind !== "conf") return;
  const change = decodeConfChange(entry.data);
  assert(change !== null, "configuration entries are decoded before they are appended");
  core.pendingConfs.push({ index: entry.index, change });
}

/** Activates every configuration whose entry has just been committed. True if there was one. */
export function activateCommittedConfs(core: Core): boolean {
  let changed = false;
  while (core.pendingConfs[0] !== undefined && core.pendingConfs[0].index <= core.commit) {
    const { change, index } = core.pendingConfs[0];
    core.pendingConfs.shift();
    // An invalid change is a no-op on every node.
    activate(core, applyConfChange(core.conf, change) ?? core.conf, index);
    changed = true;
  }
  return changed;
}

export function activate(core: Core, conf: ConfState, index: Index): void {
  core.conf = conf;
  core.confIndex = index;
  core.out.conf = conf;
  trace(core, "conf");
  if (core.role !== "leader") return;
  enrolMembers(core);
  // The new quorum may no longer need the members that have not replied.
  confirmReads(core);
  const { target } = core.transfer;
  if (target !== NOBODY && !isVoter(conf, target)) endTransfer(core, "target-behind");
}

/** Creates a progress record for each member. Removed members keep theirs until `dismiss`. */
function enrolMembers(core: Core): void {
  const members = allMembers(core.conf);
  for (const id of members) {
    if (id === core.id) continue;
    const progress = core.progress.get(id);
    if (progress === undefined) {
      // A new member counts as active, or it could make the next quorum check fail.
      enrol(core, id, { next: greater(core.log.lastIndex, following(ZERO)), active: true });
      continue;
    }
    if (progress.leftAt !== null) openSession(progress, nextSession(core), core.log.lastIndex);
    progress.leftAt = null;
    progress.learner = !isVoter(core.conf, id);
  }
  for (const progress of core.progress.values()) {
    if (!members.includes(progress.id)) progress.leftAt ??= core.confIndex;
  }
}

/** Starts a fresh session with a member: nothing acknowledged, nothing assumed. */
export function enrol(
  core: Core,
  id: PeerId,
  from: { readonly next: Entry["index"]; readonly active: boolean },
): void {
  const learner = !isVoter(core.conf, id);
  core.progress.set(id, createProgress({ id, learner, session: nextSession(core), ...from }));
}

export function nextSession(core: Core): number {
  core.lastSession += 1;
  return core.lastSession;
}

/**
 * Drops removed members once the change is applied here. Until then they receive the commit index;
 * otherwise they would keep acting as members and request votes.
 */
export function dismiss(core: Core): void {
  for (const { id, leftAt } of core.progress.values()) {
    if (leftAt !== null && leftAt <= core.applied) core.progress.delete(id);
  }
}

/**
 * Any leader leaves an auto-leave joint configuration, not only the one that entered it (P15). It
 * does so after applying the change, and retries on ticks, for example after a failed transfer.
 */
export function leaveJointWhenDue(core: Core): void {
  if (core.role !== "leader" || !isJoint(core.conf) || !core.conf.autoLeave) return;
  if (!canChangeConf(core) || core.transfer.target !== NOBODY) return;
  if (core.applied < core.confIndex) return;
  appendConf(core, LEAVE);
}

/**
 * A leader that is no longer a voter steps down once it has applied that change, by which time it
 * has informed the others (P14). If it was elected as a last resort, it first commits an entry that
 * makes another node electable.
 */
export const isRemovedLeader = (core: Core): boolean =>
  core.role === "leader" &&
  core.options.stepDownOnRemoval &&
  core.commit > core.electionIndex &&
  core.applied >= core.confIndex &&
  !isVoter(core.conf, core.id);
