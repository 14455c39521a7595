import type { Client, Node } from "../../../client/client.ts";
import { parseDuration } from "../../../documents/durations.ts";
import { cleanLine } from "../../../lib/clean-text.ts";
import { formatDuration } from "../../../lib/format-duration.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import { HOST_LABEL } from "../../../model/constraints.ts";
import { type NlError, nlError } from "../../../model/error-code.ts";

export type DrainRequest = Parameters<Client["drainNode"]>[0];

/** What the user has specified. Null keeps the value of an earlier drain. */
export type DrainChange = {
  readonly deadline: number | "none" | null;
  readonly message: string | null;
};

const DEADLINE_MILLIS = 3_600_000;

/** A request's 0 means one hour, so a zero duration becomes the shortest one. */
export function parseDeadline(text: string): Result<number | "none", string> {
  if (text === "none") return ok(text);
  const parsed = parseDuration(text);
  return parsed.ok ? ok(Math.max(1, parsed.value)) : parsed;
}

/** The node with this id, or the only one with this host name. */
export function namedNode(nodes: readonly Node[], name: string): Result<Node, NlError> {
  const byId = nodes.filter(({ id }) => id === name);
  const found = byId.length > 0 ? byId : nodes.filter(({ labels }) => labels[HOST_LABEL] === name);
  const [node, other] = found;
  if (node !== undefined && other === undefined) return ok(node);
  const ids = (node ? found : nodes).map(({ id }) => id).join(", ");
  return err(
    node === undefined
      ? nlError("not_found", `no node "${cleanLine(name)}"`, `available nodes: ${ids}`)
      : nlError("ambiguous_id", `host ${cleanLine(name)} has several nodes`, `name them: ${ids}`),
  );
}

/** It also carries the values to keep, because a cluster below feature level 8 cannot keep them. */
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
