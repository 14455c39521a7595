import type { PeerId } from "../../../../engine/model/ids.ts";
import type { ConfState, Message } from "../../../../engine/raft/types.ts";
import { type Checker, type Member, must } from "../../checker.ts";

const NAME = "leaders are answered";

/** Check-quorum takes at most two election timeouts; the third allows for a busy node. */
const TIMEOUTS_MAX = 3;
/** Timers are not exact. */
const NEARLY = 0.9;

export type LeaderTiming = {
  readonly now: () => number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Of the slowest node. */
  readonly tickMillis: number;
  /** The maximum delay of a response. */
  readonly latestMillis: number;
};

type Leadership = {
  readonly answeredAt: Map<PeerId, number>;
  /** When it last had answers from a quorum, and its heartbeats since. */
  quorumAt: number;
  beats: number;
  beatAt: number;
};

/**
 * A leader without responses from a quorum steps down, so that clients try another node. (thesis
 * §6.2; property 18.) Time is counted in its own periodic heartbeats, so a frozen process is not
 * blamed; extra heartbeats for reads do not count. O(nodes) per heartbeat
 */
export function leadersAreAnswered(timing: LeaderTiming): Checker {
  const ticksMax = TIMEOUTS_MAX * timing.electionTicks;
  const millisMax = ticksMax * timing.tickMillis + timing.latestMillis;
  const beatsMax = Math.ceil(ticksMax / timing.heartbeatTicks);
  const beatMillis = NEARLY * timing.heartbeatTicks * timing.tickMillis;
  const leaderships = new Map<number, Leadership>();
  const onHeartbeat = (member: Member, { term, to }: Message): void => {
    const conf = member.status?.conf;
    const now = timing.now();
    const key = leadershipKey(member.peerId, term);
    const known = leaderships.get(key);
    const leadership = known ?? { answeredAt: new Map(), quorumAt: now, beats: 0, beatAt: now };
    if (known === undefined) leaderships.set(key, leadership);
    // A round is sent to all peers, and is counted at the first of them.
    if (conf === undefined || to !== firstOther(conf, member.peerId)) return;
    if (now - leadership.beatAt >= beatMillis) {
      leadership.beats += 1;
      leadership.beatAt = now;
    }
    if (isAnswered(conf, leadership, member.peerId)) {
      leadership.quorumAt = now;
      leadership.beats = 0;
    }
    const millis = now - leadership.quorumAt;
    must(leadership.beats < beatsMax || millis < millisMax, NAME, () => {
      return `${member.nodeId} leads term ${term}, ${millis} ms after a quorum last answered it`;
    });
  };
  return {
    name: NAME,
    onSend: (member, message) => {
      if (message.kind === "heartbeat") onHeartbeat(member, message);
      if (message.kind !== "heartbeat-reply" && message.kind !== "append-reply") return;
      const leadership = leaderships.get(leadershipKey(message.to, message.term));
      leadership?.answeredAt.set(member.peerId, timing.now());
    },
  };
}

const PEERS_MAX = 1024;

const leadershipKey = (leader: PeerId, term: number): number => term * PEERS_MAX + leader;

const firstOther = ({ voters, votersOutgoing, learners }: ConfState, self: PeerId) =>
  [...voters, ...votersOutgoing, ...learners].find((peer) => peer !== self);

function isAnswered(conf: ConfState, leadership: Leadership, self: PeerId): boolean {
  const { answeredAt, quorumAt } = leadership;
  return [conf.voters, conf.votersOutgoing].every((half) => {
    const heard = half.filter((peer) => peer === self || (answeredAt.get(peer) ?? -1) >= quorumAt);
    return half.length === 0 || heard.length * 2 > half.length;
  });
}
