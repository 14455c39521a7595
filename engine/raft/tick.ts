import { NOBODY, type PeerId } from "../model/ids.ts";
import { allVoters, isJoint, isVoter } from "./conf.ts";
import { type Core, trace } from "./core.ts";
import { campaign, campaignAsLastResort } from "./election.ts";
import { leaveJointWhenDue } from "./membership.ts";
import { voteResult } from "./quorum.ts";
import { expireForwardedReads } from "./read-index.ts";
import { becomeFollower, restartElectionTimer, setLeader } from "./role.ts";
import { onTransfer, tickTransfer } from "./transfer.ts";

/** Election timeouts without a leader before a member that does not vote campaigns. */
const LAST_RESORT = 4;
/** Election timeouts for which a leader waits for its disk if no other member is faster. */
const SHARED_STALL = 10;

export function onTick(core: Core): void {
  core.tickCount += 1;
  core.electionElapsed += 1;
  expireForwardedReads(core);
  tickTransfer(core);
  if (core.role === "leader") tickLeader(core);
  else tickElection(core);
}

/**
 * The number of upcoming ticks that would only advance counters. The driver may deliver them late
 * and together, provided that the node gets no other input meanwhile.
 */
export function quietTicks(core: Core): number {
  const { electionTicks, heartbeatTicks } = core.options;
  const isWaiting =
    core.reads.forwarded.length > 0 ||
    core.persist.underWay.length > 0 ||
    core.transfer.target !== NOBODY ||
    core.transfer.watched !== NOBODY;
  if (isWaiting) return 0;
  if (core.role !== "leader") return ticksToElection(core) - 1;
  if (isJoint(core.conf) || core.standsFor !== NOBODY) return 0;
  const toCheck = electionTicks - core.electionElapsed;
  return Math.max(0, Math.min(heartbeatTicks - core.heartbeatElapsed, toCheck) - 1);
}

/** The minimum; the random part is drawn when it is needed. */
const ticksToElection = (core: Core): number =>
  Math.max(1, electionTimeoutOf(core) + (core.electionJitter ?? 0) - core.electionElapsed);

function electionTimeoutOf(core: Core): number {
  const { electionTicks } = core.options;
  return isVoter(core.conf, core.id) ? electionTicks : LAST_RESORT * electionTicks;
}

function tickElection(core: Core): void {
  const { electionTicks, rng, campaigns } = core.options;
  const timeout = electionTimeoutOf(core);
  if (core.electionElapsed < timeout) return;
  core.electionJitter ??= rng.below(electionTicks);
  if (core.electionElapsed < timeout + core.electionJitter) return;
  restartElectionTimer(core);
  // Even a node that does not or cannot campaign must become free to vote for others.
  setLeader(core, NOBODY);
  // If a non-campaigning node has the longest log or the only vote, no other node can win.
  if (!campaigns && core.standsFor === NOBODY && !isOnlyVoter(core)) return;
  if (isVoter(core.conf, core.id)) campaign(core);
  else campaignAsLastResort(core);
}

const isOnlyVoter = ({ conf, id }: Core): boolean => allVoters(conf).every((voter) => voter === id);

function tickLeader(core: Core): void {
  leaveJointWhenDue(core);
  handBack(core);
  core.heartbeatElapsed += 1;
  if (core.heartbeatElapsed >= core.options.heartbeatTicks) {
    core.heartbeatElapsed = 0;
    core.heartbeatDue = true;
  }
  noteOvertaken(core);
  if (isDelayingOthers(core)) stepDown(core, "disk-stalled");
  else if (core.electionElapsed >= core.options.electionTicks) checkQuorum(core);
}

function noteOvertaken({ persist: { underWay }, progress, log, tickCount }: Core): void {
  if (underWay[0] !== undefined && progress.values().some(({ match }) => match > log.durable))
    underWay[0] = { overtakenTick: tickCount, ...underWay[0] };
}

/**
 * The heartbeats of a leader with a stalled disk keep a healthy node from taking over (hashicorp/raft
 * #503). If the other disks stall too, an election only adds writes. That wait is limited, because
 * the others may lack entries that only this disk can supply.
 */
function isDelayingOthers({ persist, tickCount, options: { electionTicks } }: Core): boolean {
  const { tick = tickCount, overtakenTick = tickCount } = persist.underWay[0] ?? {};
  return (
    tickCount - overtakenTick >= electionTicks || tickCount - tick > SHARED_STALL * electionTicks
  );
}

/**
 * A non-campaigning node leads only to make another electable. Any voter that has applied this
 * leader's first entry can take over; the original candidate may be gone or no longer a voter.
 */
function handBack(core: Core): void {
  const { standsFor, electionIndex } = core;
  const { voters } = core.conf;
  if (standsFor === NOBODY || core.commit <= electionIndex) return;
  if (core.transfer.target !== NOBODY) return;
  const canLead = (id: PeerId): boolean => {
    const { match, lag } = core.progress.get(id) ?? { match: 0, lag: 0 };
    return voters.includes(id) && match - lag > electionIndex;
  };
  const successor = [standsFor, ...voters].find(canLead);
  if (successor !== undefined) onTransfer(core, successor);
}

/** A leader without a responding quorum steps down, so that clients try elsewhere (P5, P49). */
function checkQuorum(core: Core): void {
  core.electionElapsed = 0;
  core.reads.oldSeq = core.reads.checkedSeq;
  core.reads.checkedSeq = core.reads.seq;
  const heard = new Map([[core.id, true]]);
  for (const progress of core.progress.values()) {
    heard.set(progress.id, progress.active);
    progress.wasActive = progress.active;
    progress.active = false;
  }
  const hasQuorum = voteResult(core.conf, heard) === "won";
  if (core.options.checkQuorum && !hasQuorum) stepDown(core, "quorum-lost");
}

function stepDown(core: Core, why: "quorum-lost" | "disk-stalled"): void {
  trace(core, why);
  becomeFollower(core, core.term, NOBODY);
}
