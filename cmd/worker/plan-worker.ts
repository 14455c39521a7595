import type { Member } from "../../engine/client/client.ts";
import type { LocalWorker } from "./local-worker.ts";

/**
 * Decides what `nl worker up` does. It never stops a worker that serves another cluster or user, and
 * never removes a member other than the one in its directory. A name does not identify that member,
 * because a restored cluster can assign it again.
 *
 * Example: Bea's directory holds w1. After a restore, her laptop joins first and becomes w1. Its store
 * id differs, so her directory has no member, and joins as w2.
 */

type Listed = Pick<Member, "nodeId" | "storeId" | "owner" | "seat">;

export type WorkerFacts = {
  readonly local: LocalWorker | null;
  readonly clusterId: string;
  /** The caller, as `user/NAME`. */
  readonly owner: string;
  readonly members: readonly Listed[];
  /** The caller's workers that have this machine's host name. */
  readonly onThisHost: readonly string[];
};

export type WorkerPlan =
  | { readonly kind: "join" }
  | {
      readonly kind: "restart" | "leaving" | "serves-other" | "duplicate" | "copy";
      readonly nodeId: string;
    };

export function planWorker(facts: WorkerFacts): WorkerPlan {
  const { local, clusterId, owner, members, onThisHost } = facts;
  const isOwn = local?.clusterId === clusterId && local.owner === owner;
  if (local?.isRunning && !isOwn) return { kind: "serves-other", nodeId: local.nodeId };
  const member = isOwn ? findMember(members, local) : undefined;
  if (member !== undefined) {
    return { kind: member.seat === "leaving" ? "leaving" : "restart", nodeId: member.nodeId };
  }
  const [other] = onThisHost;
  if (other === undefined) return { kind: "join" };
  return { kind: local?.isCopy ? "copy" : "duplicate", nodeId: other };
}

/** A member that has never started is listed without its store id. A copy is no member. */
export const findMember = (members: readonly Listed[], local: LocalWorker): Listed | undefined =>
  members.find(
    ({ nodeId, owner, storeId }) =>
      !local.isCopy &&
      nodeId === local.nodeId &&
      owner === local.owner &&
      ["", local.storeId].includes(storeId),
  );
