import { following, type Index } from "../model/ids.ts";
import { type Core, send } from "./core.ts";
import { entryBytes } from "./log.ts";
import { lesser } from "./positions.ts";
import {
  becomeSnapshot,
  isWindowFull,
  noteSent,
  type Progress,
  probedPosition,
} from "./progress.ts";
import { startRound } from "./read-index.ts";
import type { Entry } from "./types.ts";

/**
 * Sends what is due since the last `take`: one heartbeat round, and appends batched per member.
 * They are sent in parallel with the leader's own disk write (thesis §10.2.1).
 */
export function flushLeader(core: Core): void {
  const isRound = startRound(core);
  for (const progress of core.progress.values()) {
    if (isRound) sendHeartbeat(core, progress);
    flushMember(core, progress);
  }
}

function sendHeartbeat(core: Core, progress: Progress): void {
  progress.commitInDoubt = progress.match < core.commit;
  send(core, {
    kind: "heartbeat",
    from: core.id,
    to: progress.id,
    term: core.term,
    session: progress.session,
    commit: lesser(progress.match, core.commit),
    readSeq: core.reads.seq,
  });
}

export function flushMember(core: Core, progress: Progress): void {
  if (progress.state === "probe") flushProbe(core, progress);
  if (progress.state === "replicate") flushPipeline(core, progress);
}

/** One append at a time, empty if necessary; the reply shows where the logs match. */
function flushProbe(core: Core, progress: Progress): void {
  if (progress.paused) return;
  const entries = entriesFor(core, progress);
  if (entries === null || !sendAppend(core, progress, entries)) return;
  progress.paused = true;
  progress.askAgain = false;
}

function flushPipeline(core: Core, progress: Progress): void {
  while (progress.next <= core.log.lastIndex && !isWindowFull(progress, core.options)) {
    const entries = entriesFor(core, progress);
    if (entries === null || !sendAppend(core, progress, entries)) return;
    const last = entries.at(-1);
    if (last === undefined) return;
    noteSent(progress, last.index, totalBytes(entries));
    progress.askAgain = false;
  }
  const reachable = lesser(core.commit, probedPosition(progress));
  const hasNewCommit = reachable > progress.sentCommit && !isWindowFull(progress, core.options);
  if (hasNewCommit || progress.askAgain) sendAppend(core, progress, []);
  progress.askAgain = false;
}

/** Returns false when the entries that the member needs are compacted, so it needs a snapshot. */
function sendAppend(core: Core, progress: Progress, entries: readonly Entry[]): boolean {
  const prevIndex = probedPosition(progress);
  const prevTerm = core.log.termAt(prevIndex);
  if (prevTerm === null) {
    offerSnapshot(core, progress);
    return false;
  }
  send(core, {
    kind: "append",
    from: core.id,
    to: progress.id,
    term: core.term,
    session: progress.session,
    prevIndex,
    prevTerm,
    entries,
    commit: core.commit,
  });
  progress.sentCommit = lesser(core.commit, (prevIndex + entries.length) as Index);
  progress.commitInDoubt = false;
  return true;
}

/** The next entries for a member, cached or already fetched; null if not available yet. */
function entriesFor(core: Core, progress: Progress): readonly Entry[] | null {
  const { next, fetched } = progress;
  if (next > core.log.lastIndex) return [];
  if (core.log.isCached(next)) {
    return core.log.slice(next, core.log.lastIndex, core.options.maxMsgBytes);
  }
  if (fetched?.[0]?.index === next) {
    progress.fetched = null;
    return fetched;
  }
  if (next < core.log.firstIndex) offerSnapshot(core, progress);
  else if (progress.fetchId === 0) requestFetch(core, progress);
  return null;
}

function requestFetch(core: Core, progress: Progress): void {
  core.lastFetchId += 1;
  progress.fetchId = core.lastFetchId;
  core.out.fetches.push({
    id: progress.fetchId,
    to: progress.id,
    lo: progress.next,
    hi: core.log.cacheFrom,
    maxBytes: core.options.maxMsgBytes,
  });
}

/** Requests the driver to send the newest snapshot, if the member is reachable. */
export function offerSnapshot(core: Core, progress: Progress): void {
  const { snapshot } = core;
  if (snapshot === null || !progress.active || snapshot.index < core.log.firstIndex - 1) return;
  core.out.sendSnapshots.push({ to: progress.id, session: progress.session, snapshot });
  becomeSnapshot(progress, snapshot.index);
}

/** Older entries arrived from the log store. */
export function onFetchedForMember(
  core: Core,
  progress: Progress,
  result: readonly Entry[] | "compacted",
): void {
  progress.fetchId = 0;
  if (result === "compacted") {
    offerSnapshot(core, progress);
    return;
  }
  const last = result.at(-1);
  const isStillWanted =
    result[0]?.index === progress.next &&
    last !== undefined &&
    core.log.termAt(last.index) === last.term;
  progress.fetched = isStillWanted ? result : null;
}

function totalBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  return bytes;
}

/**
 * The first index that some active member has not acknowledged. The cache keeps it and later ones.
 */
export function firstWantedIndex(core: Core): Index {
  let wanted = following(core.log.lastIndex);
  for (const { active, match } of core.progress.values()) {
    if (active) wanted = lesser(wanted, following(match));
  }
  return wanted;
}
