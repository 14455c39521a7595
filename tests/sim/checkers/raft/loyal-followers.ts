import type { PeerId } from "../../../../engine/model/ids.ts";
import { type Checker, type Member, must } from "../../checker.ts";

const NAME = "bounded disruption";

type Loyalty = { readonly to: PeerId; readonly since: number; heardAt: number };
type Grant = {
  readonly by: Member;
  readonly loyalty: Loyalty;
  readonly at: number;
  readonly detail: () => string;
};

/**
 * A follower that hears from its leader grants no vote, so no election starts while a quorum is
 * healthy. (thesis §4.2.3; property 19.) A turn with several inputs may forget the leader before it
 * votes, which its status shows only at the end of the turn, so grants are checked then.
 */
export function loyalFollowers(timing: {
  readonly now: () => number;
  /** The shortest election timeout of any node, but for its random part. */
  readonly electionMillis: number;
}): Checker {
  const loyalties = new Map<Member, Loyalty>();
  let grant: Grant | null = null;
  const judge = (now: number): void => {
    if (grant === null || grant.at === now) return;
    const { by, loyalty, detail } = grant;
    grant = null;
    must(loyalties.get(by) !== loyalty, NAME, detail);
  };
  return {
    name: NAME,
    onBoot: (member) => {
      loyalties.delete(member);
    },
    onStatus: (member, { leader }, before) => {
      const now = timing.now();
      judge(now);
      if (before?.leader === leader) return;
      loyalties.set(member, { to: leader, since: now, heardAt: Number.NEGATIVE_INFINITY });
    },
    onSend: (member, message) => {
      const loyalty = loyalties.get(member);
      const now = timing.now();
      judge(now);
      if (loyalty === undefined || loyalty.since === now) return;
      if (message.kind === "heartbeat-reply" && message.to === loyalty.to) loyalty.heardAt = now;
      if (message.kind !== "vote-reply" || !message.pre || !message.granted) return;
      const silence = now - loyalty.heardAt;
      if (message.to === loyalty.to || silence >= timing.electionMillis) return;
      grant ??= {
        by: member,
        loyalty,
        at: now,
        detail: () =>
          `${member.nodeId} elects n${message.to}, ${silence} ms after it heard n${loyalty.to}`,
      };
    },
  };
}
