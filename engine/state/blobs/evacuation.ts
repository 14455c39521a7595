import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";
import { UNSEALED } from "./blob.ts";

/** The data of a draining node has been copied as far as possible. */
export type Evacuation = {
  readonly id: NodeId;
  /** Identifies the drain. */
  readonly drainStartedAt: UnixMillis;
  /** What is still only on that node, in words; empty = nothing. */
  readonly remaining: string;
};

export const EVACUATION = recordKind<Evacuation>({
  name: "evacuation",
  number: 72,
  level: STORE_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: { id: word(), drainStartedAt: number(), remaining: text() },
});

type FinishEvacuation = Omit<Evacuation, "id"> & {
  readonly kind: "finish-evacuation";
  readonly nodeId: NodeId;
};

export const FINISH_EVACUATION: LogCommand<FinishEvacuation, "finishEvacuation"> = {
  kind: "finish-evacuation",
  level: STORE_LEVEL,
  describe: ({ nodeId }) => `finish copying the data of ${nodeId}`,
  apply: applyFinishEvacuation,
};

function applyFinishEvacuation(applying: Applying, command: FinishEvacuation): Outcome {
  const { nodeId: id, drainStartedAt, remaining } = command;
  const node = applying.state.nodes.get(id);
  if (node?.drain?.startedAt !== drainStartedAt) return applying.done(true);
  applying.put(EVACUATION, { id, drainStartedAt, remaining });
  // Watchers of the node see that it is drained.
  applying.putNode(node);
  return applying.done();
}

/** The record of the node's current drain. */
export function evacuationOf(view: ClusterView, node: NodeRecord): Evacuation | undefined {
  const evacuation = view.records(EVACUATION).get(node.id);
  return evacuation?.drainStartedAt === node.drain?.startedAt ? evacuation : undefined;
}

export const isEvacuating = (view: ClusterView, node: NodeRecord): boolean =>
  node.drain !== null && !isEvacuated(view, node);

/** Whether a draining node has no data that must be copied first. Nothing can be read from a lost one. */
export function isEvacuated(view: ClusterView, node: NodeRecord): boolean {
  if (node.liveness === "lost" || evacuationOf(view, node) !== undefined) return true;
  if (view.blobs.heldCount(node.id) > 0) return false;
  const unsealed = view.records(UNSEALED).values();
  return !Iterator.from(unsealed).some(({ nodeId }) => nodeId === node.id);
}
