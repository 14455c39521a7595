import type { PeerId } from "../../../../engine/model/ids.ts";
import { type Checker, type Member, must } from "../../checker.ts";

const NAME = "bounded disruption";

type LeaderContact = { readonly to: PeerId; readonly since: number; heardAt: number };
type Grant = {
  readonly by: Member;
  readonly contact: LeaderContact;
  readonly at: number;
  readonly detail: () => string;
};

/**
 * A follower that hears from its leader grants no vote, so no election starts while a quorum is
 * healthy. (thesis §4.2.3; property 19.) A turn with several inputs may forget the leader before it
 * votes, which its status shows only at the end of the turn, so grants are checked then.
 */
export function leaderStickiness(timing: {
  readonly now: () => number;
  /** The shortest election timeout of any node, but for its random part. */
  readonly electionMillis: number;
}): Checker {
  const contacts = new Map<Member, LeaderContact>();
  let grant: Grant | null = null;
  const check = (now: number): void => {
    if (grant === null || grant.at === now) return;
    const { by, contact, detail } = grant;
    grant = null;
    must(contacts.get(by) !== contact, NAME, detail);
  };
  return {
    name: NAME,
    onBoot: (member) => {
      contacts.delete(member);
    },
    onStatus: (member, { leader }, before) => {
      const now = timing.now();
      check(now);
      if (before?.leader === leader) return;
      contacts.set(member, { to: leader, since: now, heardAt: Number.NEGATIVE_INFINITY });
    },
    onSend: (member, message) => {
      const contact = contacts.get(member);
      const now = timing.now();
      check(now);
      if (contact === undefined || contact.since === now) return;
      if (message.kind === "heartbeat-reply" && message.to === contact.to) contact.heardAt = now;
      if (message.kind !== "vote-reply" || !message.pre || !message.granted) return;
      const silence = now - contact.heardAt;
      if (message.to === contact.to || silence >= timing.electionMillis) return;
      grant ??= {
        by: member,
        contact,
        at: now,
        detail: () =>
          `${member.nodeId} elects n${message.to}, ${silence} ms after it heard n${contact.to}`,
      };
    },
  };
}
