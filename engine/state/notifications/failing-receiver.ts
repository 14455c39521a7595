import { MAIL_LEVEL, NAMED_RECEIVER_LEVEL, PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Notify } from "../../model/job-spec.ts";
import { LIMITS } from "../../model/limits.ts";
import type { ClusterView } from "../cluster-state.ts";
import { nodeReceiver } from "../events/node-receiver.ts";
import { hashBytes } from "../hash/record-hash.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { flag, number, omittable, text } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A receiver whose last delivery failed. The next successful delivery removes the record. */
type FailingReceiver = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** See `receiverId`. */
  id: text(),
  /** The user whose notifications fail. */
  owner: text(),
  /** See `publicReceiverName`. */
  host: text(),
  problem: text(),
  failedAt: number<UnixMillis>(),
  /** The end of the receiver's `Retry-After`, which the next leader must obey too. */
  notBefore: number<UnixMillis>(),
  /** How many notifications were discarded since the last successful delivery. */
  dropped: number(),
  /** The mail server's reply. It can name the recipient, so only administrators may read it. */
  reply: omittable(MAIL_LEVEL, text()),
  /** Set if messages were dropped, and a schedule or a setting named the receiver at its last failure. */
  wasNamed: omittable(NAMED_RECEIVER_LEVEL, flag()),
};

export const FAILING_RECEIVER = recordKind<FailingReceiver>({
  name: "failing-receiver",
  number: 62,
  level: PIPELINES_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});

/** Identifies a user's target without its URL, which may contain a token. */
export function receiverId(owner: string, { to, secret }: Pick<Notify, "to" | "secret">): string {
  const { high, low } = hashBytes(new TextEncoder().encode(`${to} ${secret}`));
  return `${owner}/${(high >>> 0).toString(36)}-${(low >>> 0).toString(36)}`;
}

/** The ids of the receivers that an owner's schedules or settings name. */
export function namedReceiverIds(view: ClusterView, owner: string): ReadonlySet<string> {
  const ofNodes = nodeReceiver(view);
  const named = [
    ...(ofNodes?.principal === owner ? [ofNodes] : []),
    ...view.upward.receiversOfSchedules(view, owner),
  ];
  return new Set(named.map((one) => receiverId(owner, one)));
}

/**
 * The receivers that `nl status` and the metrics report, most recent failure first. One that has
 * lost messages stays while it is in use: the next failure may be a month away, and be lost too.
 * A receiver that only a single job has named is never in use, so it stays for a day instead.
 */
export function failingReceivers(view: ClusterView, now: UnixMillis): readonly FailingReceiver[] {
  const idsByOwner = new Map<string, ReadonlySet<string>>();
  const isNamed = ({ id, owner }: FailingReceiver): boolean =>
    idsByOwner.getOrInsertComputed(owner, () => namedReceiverIds(view, owner)).has(id);
  const isRecent = ({ failedAt }: FailingReceiver): boolean =>
    now - failedAt < LIMITS.failingReceiverMillis;
  return [...view.records(FAILING_RECEIVER).values()]
    .filter((one) => (isRecent(one) && !one.wasNamed) || (one.dropped > 0 && isNamed(one)))
    .sort((a, b) => b.failedAt - a.failedAt);
}
