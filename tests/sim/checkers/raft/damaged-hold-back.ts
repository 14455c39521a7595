import type { Index } from "../../../../engine/model/ids.ts";
import type { Message } from "../../../../engine/raft/types.ts";
import { type Checker, type Member, must } from "../../checker.ts";
import type { CommittedLog } from "./committed-log.ts";

const NAME = "damaged nodes hold back";

/** The promises that one node made with its earlier log. */
type Promises = {
  /** The chain of its log at each index that it acknowledged. */
  readonly acked: Map<Index, number | null>;
  /** The process life in which it first responded to a leader's session as undamaged. */
  readonly sessions: Map<string, number>;
};

type Suspicion = {
  readonly member: Member;
  readonly life: number;
  readonly at: number;
  readonly what: string;
};

/**
 * A node that starts with less than it had made durable grants no vote, confirms no read, and
 * informs every leader that relies on its earlier log. It is repaired once it holds every committed
 * entry that it ever acknowledged. A turn may repair it before it responds, which its status shows
 * only at the end of the turn, so responses are checked then.
 */
export function damagedHoldBack(committed: CommittedLog, now: () => number): Checker {
  const all = new Map<Member, Promises>();
  let suspicion: Suspicion | null = null;
  const promisesBy = (member: Member): Promises => {
    const promises = all.get(member) ?? { acked: new Map(), sessions: new Map() };
    all.set(member, promises);
    return promises;
  };
  const check = (): void => {
    if (suspicion === null || suspicion.at === now()) return;
    const { member, life, what } = suspicion;
    suspicion = null;
    must(member.life !== life || !isDamaged(member), NAME, () => `${member.nodeId} ${what}`);
  };
  return {
    name: NAME,
    onSend: (member, message) => {
      check();
      const what = promiseOfWhole(member, message, promisesBy(member));
      if (what === null || !isDamaged(member)) return;
      suspicion ??= { member, life: member.life, at: now(), what };
    },
    onStatus: (member, { damaged }, before) => {
      check();
      if (!damaged && before?.damaged === true)
        mustHoldAcked(member, promisesBy(member), committed);
    },
  };
}

const isDamaged = ({ status }: Member): boolean => status?.damaged === true;

/**
 * Describes a message that only an undamaged node may send, and records it. Null for other
 * messages.
 */
function promiseOfWhole(member: Member, message: Message, promises: Promises): string | null {
  const { to } = message;
  if (message.kind === "vote-reply") return message.granted ? `votes for n${to}` : null;
  if (message.kind !== "append-reply" && message.kind !== "heartbeat-reply") return null;
  if (message.lost) return null;
  const key = `${to} ${message.term} ${message.session}`;
  const life = promises.sessions.get(key) ?? member.life;
  promises.sessions.set(key, life);
  if (life !== member.life) return `does not tell n${to} what it has lost`;
  if (message.kind === "heartbeat-reply") {
    return message.readSeq > 0 ? `confirms reads of n${to}` : null;
  }
  const { index, reject } = message;
  if (!reject) promises.acked.set(index, member.disk.durable.chainAt(index));
  return null;
}

function mustHoldAcked(
  { nodeId, disk }: Member,
  { acked }: Promises,
  committed: CommittedLog,
): void {
  for (const [index, chain] of acked) {
    if (chain === null || committed.chainAt(index) !== chain) continue;
    must(disk.durable.holds(index, chain), NAME, () => {
      return `${nodeId} takes itself for whole without index ${index}`;
    });
  }
}
