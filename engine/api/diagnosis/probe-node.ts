import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import type { Node } from "../../../proto/gen/nl/v1/nodes.ts";
import type { NlError } from "../../model/error-code.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { nodeMessage } from "../nodes/node-message.ts";
import { asThisNode, callNode } from "../pipeline/call-node.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";

const PROBE_MILLIS = 3_000;

/** Callers share a probe, so that many of them do not multiply the calls to a node. */
const inFlight = new WeakMap<NodeRecord, Promise<boolean>>();

/** Whether the node's agent responds to this server. A worker node does so with a rejection. */
export async function probeNode(
  context: ApiContext,
  caller: Caller,
  node: NodeRecord,
): Promise<boolean> {
  if (node.id === context.nodeId) return true;
  const call = { node, rpc: ClusterService.getStatus, request: {}, timeoutMillis: PROBE_MILLIS };
  const probe =
    inFlight.get(node) ??
    callNode(context, asThisNode(context, caller), call)
      .then((answer) => answer.ok || !isSilence(answer.error))
      .finally(() => inFlight.delete(node));
  inFlight.set(node, probe);
  return probe;
}

/** Every node by its id, with a liveness that is current even though no leader records it. */
export async function probeNodes(
  context: ApiContext,
  caller: Caller,
): Promise<ReadonlyMap<string, Node>> {
  const { view } = context.replica;
  const probes = [...view.nodes.values()].map(async (node) => {
    const liveness = (await probeNode(context, caller, node)) ? "alive" : "lost";
    const message = nodeMessage({ ...node, liveness }, view, undefined);
    const cause = message.status === "down" && { statusCause: `${context.nodeId} cannot reach it` };
    return [node.id, { ...message, ...cause }] as const;
  });
  return new Map(await Promise.all(probes));
}

/** The errors of a call to a node that is stopped, stopping, frozen or cut off. */
export const isSilence = ({ code }: NlError): boolean =>
  ["no_leader", "indefinite", "overloaded", "unreachable", "draining"].includes(code);
