import { formatDuration } from "../../lib/time/format-duration.ts";

/** The fields of the API's `Node` that describe its drain. */
type Node = {
  readonly id: string;
  readonly drainDeadlineAt: number;
  readonly drain?:
    | { readonly message: string; readonly hasDefaultDeadline?: boolean | undefined }
    | undefined;
};

export type DrainRequest = {
  readonly nodeId: string;
  readonly deadlineMillis: number;
  readonly message: string;
  readonly keepDeadline: boolean;
  readonly keepMessage: boolean;
  readonly noDeadline: boolean;
};

/** What the user has specified. Null keeps the value of an earlier drain. */
export type DrainChange = {
  readonly deadline: number | "none" | null;
  readonly message: string | null;
};

const DEADLINE_MILLIS = 3_600_000;

/** The drain of a node that leaves the cluster always has a deadline. */
export const LEAVE_DEADLINE_MILLIS_MAX = 30 * 24 * 3_600_000;

/** It also carries the values to keep, which apply if the earlier drain has ended meanwhile. */
export function drainRequest(node: Node, change: DrainChange, now: number): DrainRequest {
  const { deadline, message } = change;
  const leftMillis = node.drainDeadlineAt === 0 ? DEADLINE_MILLIS : node.drainDeadlineAt - now;
  return {
    nodeId: node.id,
    deadlineMillis: typeof deadline === "number" ? deadline : Math.max(1, Math.round(leftMillis)),
    message: message ?? node.drain?.message ?? "",
    keepDeadline: deadline === null,
    keepMessage: message === null,
    noDeadline: deadline === "none",
  };
}

/** The time that the node's jobs have once the request is applied. Null without a deadline. */
export function allowedMillis(node: Node, request: DrainRequest): number | null {
  const keepsNone = request.keepDeadline && node.drain !== undefined && node.drainDeadlineAt === 0;
  return request.noDeadline || keepsNone ? null : request.deadlineMillis;
}

/** The time that the jobs of a leaving node get. Null keeps the deadline of an earlier drain. */
export function leaveMillis(node: Node, deadline: number | null, now: number): number {
  const kept = allowedMillis(node, drainRequest(node, { deadline, message: null }, now));
  return deadline ?? Math.min(kept ?? Number.POSITIVE_INFINITY, LEAVE_DEADLINE_MILLIS_MAX);
}

/** Whether no user has chosen the deadline that the node has after this change. */
export const isDefaultDeadline = (node: Node, deadline: DrainChange["deadline"]): boolean =>
  deadline === null && (node.drainDeadlineAt === 0 || node.drain?.hasDefaultDeadline === true);

export const deadlineText = (millis: number | null): string =>
  millis === null ? "no deadline" : `deadline in ${formatDuration(millis)}`;

export type Voter = { readonly nodeId: string; readonly isUp: boolean };

/** Empty unless the cluster has a quorum only with these nodes. */
export function quorumWarning(voters: readonly Voter[], stopping: readonly string[]): string {
  const up = voters.filter(({ isUp }) => isUp);
  const needed = up.map(({ nodeId }) => nodeId).filter((id) => stopping.includes(id));
  const [left, quorum] = [up.length - needed.length, Math.floor(voters.length / 2) + 1];
  if (needed.length === 0 || left >= quorum) return "";
  const down = voters.filter(({ isUp }) => !isUp).map(({ nodeId }) => nodeId);
  const cause = down.length === 0 ? "" : ` (down: ${down.join(", ")})`;
  const count = `${left} of ${voters.length} voters would be left${cause}`;
  return `stopping ${needed.join(", ")} would lose the quorum: ${count}`;
}
