import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Rpc } from "../../model/wire/rpc.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { unknownNode } from "../../state/nodes/rejection.ts";
import type { Caller } from "./caller.ts";
import type { ApiContext } from "./context.ts";
import { forwardedAs } from "./forwarded.ts";

type NodeCall<Req, Res> = { readonly rpc: Rpc<Req, Res>; readonly request: Req };

/** The node may have to write to a slow disk. */
const ANSWER_MILLIS = 10_000;
/** Longer than a task host waits for buffer space. */
const RUNNER_MILLIS = 5_000;

/** The identity with which a server calls other nodes on behalf of a caller it has authorized. */
export const asThisNode = ({ nodeId }: ApiContext, caller: Caller): Caller => ({
  ...caller,
  principal: { kind: "node", nodeId },
  credential: null,
  forwarded: false,
});

/** Calls the node that the request names. */
export function callNamedNode<Req extends { readonly nodeId: string }, Res>(
  context: ApiContext,
  caller: Caller,
  nodeCall: NodeCall<Req, Res>,
): Promise<Result<Res, NlError>> {
  const { nodeId } = nodeCall.request;
  const node = context.replica.view.nodes.get(nodeId as NodeId);
  if (node !== undefined) return callOneNode(context, caller, { node, ...nodeCall });
  const printableId = nodeId.replaceAll(/[^\w.-]/g, "?").slice(0, 64);
  return Promise.resolve(err(unknownNode(printableId)));
}

/** Calls one node for something that only it can do. That node authorizes the caller itself. */
export async function callOneNode<Req, Res>(
  context: ApiContext,
  caller: Caller,
  nodeCall: NodeCall<Req, Res> & { readonly node: NodeRecord },
): Promise<Result<Res, NlError>> {
  const answer = await callNode(context, caller, { ...nodeCall, timeoutMillis: ANSWER_MILLIS });
  if (answer.ok) return answer;
  const { code } = answer.error;
  return err(
    code === "no_leader" || code === "indefinite" ? silent(nodeCall.node.id) : answer.error,
  );
}

/** Calls the node that runs a job, which authorizes the caller again. */
export async function callRunningNode<Req, Res>(
  context: ApiContext,
  caller: Caller,
  { nodeId, ...nodeCall }: NodeCall<Req, Res> & { readonly nodeId: NodeId },
): Promise<Result<Res, NlError>> {
  const node = context.replica.view.nodes.get(nodeId);
  const sentence = `node ${nodeId}, which runs the job, is unreachable`;
  const unreachable = failWith("unreachable", sentence, "check the nodes with nl status");
  if (node === undefined || caller.forwarded) return unreachable;
  const answer = await callNode(context, caller, {
    ...nodeCall,
    node,
    timeoutMillis: RUNNER_MILLIS,
  });
  return !answer.ok && answer.error.code === "no_leader" ? unreachable : answer;
}

/** `no_leader` here means no response: the link is mostly used to reach the leader. */
export function callNode<Req, Res>(
  context: ApiContext,
  caller: Caller,
  nodeCall: NodeCall<Req, Res> & { readonly node: NodeRecord; readonly timeoutMillis: number },
): Promise<Result<Res, NlError>> {
  const { node, rpc, timeoutMillis } = nodeCall;
  const request = rpc.requestSerialize(nodeCall.request);
  const call = {
    ...forwardedAs(caller),
    method: rpc.path,
    request,
    timeoutMillis,
    isForOneNode: true,
  };
  // An invalid response from a worker node must not stop a server.
  const decode = (bytes: Uint8Array): Result<Res, NlError> =>
    orNull(() => ok(rpc.responseDeserialize(Buffer.from(bytes)))) ??
    failWith("refused", `node ${node.id} sent an invalid response`, "upgrade nl on that node");
  return new Promise((resolve) => {
    context.leaderLink.call({ nodeId: node.id, address: node.rpcAddress }, call, (answer) =>
      resolve(answer.ok ? decode(answer.value) : answer),
    );
  });
}

const silent = (nodeId: string): NlError =>
  nlError(
    "unreachable",
    `node ${nodeId} is not responding`,
    "restart it and try again, or remove it: nl cluster leave NODE",
  );
