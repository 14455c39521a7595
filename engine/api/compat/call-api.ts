import type { MasterServiceService } from "../../../proto/gen/compat/conductor.ts";
import type { SchedulerServiceService } from "../../../proto/gen/compat/nomad_lite.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Rpc, ServedRpc } from "../../model/wire/rpc.ts";
import type { Platform } from "../../platform/ports.ts";
import type { Api } from "../pipeline/api.ts";
import type { Caller } from "../pipeline/caller.ts";

/** The caller, and the node that serves the call. */
export type CompatCall = {
  readonly api: Api;
  readonly caller: Caller;
  readonly nodeId: NodeId;
  /** The `traceparent` of a gRPC call. */
  readonly traceParent?: string | undefined;
  readonly platform: Platform;
};

type HandlerOf<Method> =
  Method extends ServedRpc<infer Req, infer Res>
    ? (compatCall: CompatCall, request: Req) => Promise<Result<Res, NlError>>
    : never;

/** The request and response types of a handler follow from the name of its RPC. */
export type ConductorHandler<Name extends keyof MasterServiceService> = HandlerOf<
  MasterServiceService[Name]
>;
export type NomadHandler<Name extends keyof SchedulerServiceService> = HandlerOf<
  SchedulerServiceService[Name]
>;

/** The same call with a new deadline, for one step of a call that has several. */
export const withTimeout = (compatCall: CompatCall, millis: number): CompatCall => ({
  ...compatCall,
  caller: {
    ...compatCall.caller,
    deadlineMillis: compatCall.platform.clock.monotonicMillis() + millis,
  },
});

/** Calls through the normal pipeline, which authorizes the caller and limits the request size. */
export async function callNativeApi<Req, Res>(
  { api, caller }: CompatCall,
  rpc: Rpc<Req, Res>,
  request: Req,
): Promise<Result<Res, NlError>> {
  const answer = await api.call(rpc.path, caller, rpc.requestSerialize(request));
  return answer.ok ? ok(rpc.responseDeserialize(asBuffer(answer.value))) : answer;
}

/** Maps nodes to their numeric Raft ids, because nomad-lite clients do not use node names. */
export type Numbers = {
  readonly of: (nodeId: string) => number;
  /** Undefined if no node has this number. */
  readonly named: (number: number) => string | undefined;
};

export async function callForNumbers(compatCall: CompatCall): Promise<Result<Numbers, NlError>> {
  const listed = await callNativeApi(compatCall, NodesService.listNodes, { stale: true });
  if (!listed.ok) return listed;
  const { nodes } = listed.value;
  return ok({
    of: (nodeId) => nodes.find(({ id }) => id === nodeId)?.peerId ?? 0,
    named: (number) => nodes.find(({ peerId }) => peerId === number)?.id,
  });
}
