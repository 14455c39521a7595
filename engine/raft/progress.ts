import { assert } from "../lib/assert.ts";
import { following, type Index, type PeerId } from "../model/ids.ts";
import type { Options } from "./options.ts";
import { greater, lesser, preceding, ZERO } from "./positions.ts";
import type { Entry, Session } from "./types.ts";

/** What the leader knows about one member's log (thesis §10.2.1). Mutated in place. */
export type Progress = {
  readonly id: PeerId;
  learner: boolean;
  /** No longer a member since this entry; still served until this node has applied it. */
  leftAt: Index | null;
  session: Session;
  /**
   * probe: one append at a time until an answer; replicate: a pipeline within the window;
   * snapshot: nothing until the snapshot has arrived or failed.
   */
  state: "probe" | "replicate" | "snapshot";
  match: Index;
  next: Index;
  /** A probe is in flight: wait for its reply or for a heartbeat reply. */
  paused: boolean;
  /** Send an append, even an empty one, because a heartbeat showed that entries are missing. */
  askAgain: boolean;
  /** Index of the snapshot in flight. */
  pendingSnapshot: Index;
  /** Heard from since the last check of the quorum. */
  active: boolean;
  /** Heard from in the window before that; trusted for one window by a new leader. */
  wasActive: boolean;
  /** Largest commit index sent in an append of this session. */
  sentCommit: Index;
  /**
   * A later heartbeat carried a lower commit index. The append may be lost, so resend on a reply.
   */
  commitInDoubt: boolean;
  /** Largest `readSeq` this member answered. */
  readAck: number;
  lag: number;
  inflight: { readonly last: Index; readonly bytes: number }[];
  inflightBytes: number;
  /** The ID of the pending fetch for entries older than the cache; 0 = none. */
  fetchId: number;
  fetched: readonly Entry[] | null;
};

export function createProgress(options: {
  readonly id: PeerId;
  readonly learner: boolean;
  readonly next: Index;
  readonly session: Session;
  readonly active: boolean;
}): Progress {
  return {
    ...options,
    leftAt: null,
    wasActive: true,
    state: "probe",
    match: ZERO,
    paused: false,
    askAgain: false,
    pendingSnapshot: ZERO,
    sentCommit: ZERO,
    commitInDoubt: false,
    readAck: 0,
    lag: 0,
    inflight: [],
    inflightBytes: 0,
    fetchId: 0,
    fetched: null,
  };
}

/** Resets the progress: acknowledgements from an earlier incarnation do not count (P11). */
export function openSession(progress: Progress, session: Session, next: Index): void {
  progress.session = session;
  progress.match = ZERO;
  progress.readAck = 0;
  becomeProbe(progress);
  progress.next = next;
}

export function becomeProbe(progress: Progress): void {
  const arrived = progress.state === "snapshot" ? progress.pendingSnapshot : ZERO;
  resetState(progress, "probe");
  progress.next = following(greater(progress.match, arrived));
}

export function becomeReplicate(progress: Progress): void {
  const { sentCommit } = progress;
  resetState(progress, "replicate");
  // The probe's entries have arrived.
  progress.sentCommit = sentCommit;
  progress.next = following(progress.match);
}

export function becomeSnapshot(progress: Progress, index: Index): void {
  resetState(progress, "snapshot");
  progress.pendingSnapshot = index;
  progress.next = following(index);
}

function resetState(progress: Progress, state: Progress["state"]): void {
  progress.state = state;
  progress.paused = false;
  progress.askAgain = false;
  progress.pendingSnapshot = ZERO;
  progress.sentCommit = ZERO;
  progress.inflight = [];
  progress.inflightBytes = 0;
  progress.fetchId = 0;
  progress.fetched = null;
}

export function noteSent(progress: Progress, last: Index, bytes: number): void {
  progress.inflight.push({ last, bytes });
  progress.inflightBytes += bytes;
  progress.next = following(last);
}

/** True when the acknowledgement moved `match`: it never moves back (P10). */
export function noteAcknowledged(progress: Progress, index: Index): boolean {
  while (progress.inflight[0] !== undefined && progress.inflight[0].last <= index) {
    progress.inflightBytes -= progress.inflight[0].bytes;
    progress.inflight.shift();
  }
  const hasAdvanced = index > progress.match;
  progress.match = greater(progress.match, index);
  progress.next = greater(progress.next, following(progress.match));
  assert(progress.match < progress.next, "match stays below next");
  return hasAdvanced;
}

/**
 * Moves `next` back after a rejection. False: the rejection is stale and changes nothing (P42).
 * `hint` is the last position where the logs may agree.
 */
export function noteRejected(progress: Progress, rejected: Index, hint: Index): boolean {
  if (progress.state === "replicate") {
    if (rejected <= progress.match) return false;
    becomeProbe(progress);
    return true;
  }
  if (progress.state !== "probe" || rejected !== progress.next - 1) return false;
  const back = lesser(rejected, following(hint));
  progress.next = greater(back, following(progress.match));
  progress.paused = false;
  progress.fetchId = 0;
  progress.fetched = null;
  return true;
}

/** The in-flight window is full: a reply must arrive before more is sent. */
export const isWindowFull = (
  { inflight, inflightBytes }: Progress,
  limits: Pick<Options, "maxInflightMsgs" | "maxInflightBytes">,
): boolean => inflight.length >= limits.maxInflightMsgs || inflightBytes >= limits.maxInflightBytes;

export const probedPosition = (progress: Progress): Index => preceding(progress.next);
