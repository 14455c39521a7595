import { INTERRUPTION_LEVEL } from "../../model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { NodeRecord } from "../cluster-state.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";

type DrainNode = {
  readonly kind: "drain-node";
  readonly nodeId: NodeId;
  readonly deadlineMillis: number;
  readonly message: string;
  /** These apply if the node is already draining. */
  readonly keepDeadline?: boolean | undefined;
  readonly keepMessage?: boolean | undefined;
  /** Replaces `deadlineMillis`. */
  readonly noDeadline?: boolean | undefined;
  /** No user chose `deadlineMillis`. */
  readonly isDefaultDeadline?: boolean | undefined;
};

/** The deadline of a drain that stops no job: the latest time that a `Date` can hold. */
export const NO_DEADLINE = 8.64e15 as UnixMillis;

export const DRAIN_NODE: LogCommand<DrainNode, "drainNode"> = {
  kind: "drain-node",
  level: 1,
  describe: describeDrain,
  apply: applyDrainNode,
};

/**
 * Makes the node ineligible for new work, also across leader changes. "Drained" is not a stored
 * state: it means that the node has no live attempts and no data to copy.
 */
function applyDrainNode(applying: Applying, command: DrainNode): Outcome {
  const { nodeId } = command;
  const node = applying.state.nodes.get(nodeId);
  if (node === undefined) return applying.reject({ kind: "unknown-node", nodeId });
  if (node.seat === "leaving") return applying.reject({ kind: "leaving", nodeId });
  const { at } = applying;
  const { drain } = node;
  const deadlineAt = command.noDeadline
    ? NO_DEADLINE
    : ((at + command.deadlineMillis) as UnixMillis);
  const { message, principal } =
    command.keepMessage && drain ? drain : { ...command, principal: applying.principal };
  const keepsDeadline = command.keepDeadline && drain;
  applying.putNode({
    ...(keepsDeadline ? node : withDeadlineKind(applying, node, command)),
    drain: {
      startedAt: drain?.startedAt ?? at,
      deadlineAt: keepsDeadline ? drain.deadlineAt : deadlineAt,
      message,
      principal,
    },
  });
  return applying.done(drain !== null);
}

/** Records whether a user chose the deadline that the node is about to get. */
export function withDeadlineKind(
  { state }: Applying,
  { hasDefaultDeadline: _, ...node }: NodeRecord,
  { isDefaultDeadline }: Pick<DrainNode, "isDefaultDeadline">,
): NodeRecord {
  const isDefault = isDefaultDeadline && state.featureLevel >= INTERRUPTION_LEVEL;
  return isDefault ? { ...node, hasDefaultDeadline: true } : node;
}

function describeDrain(command: DrainNode): string {
  const { nodeId, deadlineMillis, keepDeadline, noDeadline } = command;
  const reason = command.message ? `: ${command.message}` : "";
  if (keepDeadline) return `drain ${nodeId}${reason}`;
  const deadline = noDeadline
    ? "without a deadline"
    : `within ${Math.round(deadlineMillis / 1000)} s`;
  return `drain ${nodeId} ${deadline}${reason}`;
}
