import type { PeerId, Term } from "../../engine/model/ids.ts";
import type { ConfChange, Message } from "../../engine/raft/types.ts";
import { messageType } from "./etcd-text.ts";

export type Proposal =
  | { readonly kind: "data"; readonly data: Uint8Array }
  | { readonly kind: "conf"; readonly change: ConfChange }
  | { readonly kind: "transfer"; readonly to: PeerId };

/** Everything that waits for `deliver-msgs`, in one queue as in etcd's scenarios. */
export type Mail =
  | { readonly kind: "message"; readonly to: PeerId; readonly message: Message }
  /** A proposal on its way from a follower to its leader: etcd's cores forward, ours do not. */
  | {
      readonly kind: "proposal";
      readonly to: PeerId;
      /**
       * The follower's term. If it is older than the receiver's, the transfer request is dropped.
       */
      readonly term: Term;
      readonly proposal: Proposal;
    }
  /** A notification from one of the node's own threads. It is never lost. */
  | ({ readonly kind: "notification"; readonly to: PeerId } & Notification);

/** Carries the name of the corresponding etcd message. */
export type Notification = { readonly type: string; readonly notify: () => void };

export type Meant = { readonly id: number; readonly type: string | null; readonly drop: boolean };

export const letter = (message: Message): Mail => ({ kind: "message", to: message.to, message });

export const isAnswer = ({ kind }: Message): boolean =>
  kind === "append-reply" || kind === "heartbeat-reply";

/** The transfer target learns the commit index first. */
export const byUrgency = (left: Message, right: Message): number =>
  Number(left.kind === "timeout-now") - Number(right.kind === "timeout-now");

export class Mailbox {
  #mail: Mail[] = [];
  /** The session last used from one node to another: for snapshots made by hand. */
  readonly #sessions = new Map<string, number>();

  session(from: number, to: number): number {
    return this.#sessions.get(`${from}>${to}`) ?? 0;
  }

  post(mail: Mail): void {
    const message = mail.kind === "message" ? mail.message : null;
    if (message?.kind === "append" || message?.kind === "heartbeat") {
      this.#sessions.set(`${message.from}>${message.to}`, message.session);
    }
    this.#mail.push(mail);
  }

  /** Takes out what `meant` names, in order. */
  collect(meant: Meant): readonly Mail[] {
    const taken = this.#mail.filter((mail) => isMeant(mail, meant));
    this.#mail = this.#mail.filter((mail) => !isMeant(mail, meant));
    return taken;
  }
}

function isMeant(mail: Mail, { id, type, drop }: Meant): boolean {
  if (mail.to !== id || (drop && isToItself(mail))) return false;
  return type === null || mailType(mail) === type;
}

/** A transfer request is sent in the name of its target. */
function isToItself(mail: Mail): boolean {
  if (mail.kind !== "proposal") return mail.kind === "notification";
  return mail.proposal.kind === "transfer" && mail.proposal.to === mail.to;
}

function mailType(mail: Mail): string {
  if (mail.kind === "message") return messageType(mail.message);
  if (mail.kind === "notification") return mail.type;
  return mail.proposal.kind === "transfer" ? "MsgTransferLeader" : "MsgProp";
}
