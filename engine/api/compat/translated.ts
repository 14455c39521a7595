import type { handleUnaryCall, Metadata } from "@grpc/grpc-js";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { TRACE_HEADER } from "../../model/jobs/trace-ids.ts";
import type { ServedRpc } from "../../model/wire/rpc.ts";
import type { Random } from "../../platform/random.ts";
import type { Timers } from "../../platform/timers.ts";
import type { Access } from "../../security/tokens/access.ts";
import { denyCall } from "../grpc/grpc-caller.ts";
import { type GrpcApiOptions, handleUnary } from "../grpc/register-api.ts";
import { decode } from "../grpc/streams.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { CompatCall } from "./call-api.ts";

export type CompatOptions = GrpcApiOptions & {
  readonly nodeId: NodeId;
  readonly random: Random;
  readonly timers: Timers;
  readonly access: Pick<Access, "verify">;
};

export const compatCall = (
  { api, nodeId, clock, random, timers }: CompatOptions,
  caller: Caller,
): CompatCall => ({
  api,
  nodeId,
  caller,
  platform: { clock, random, timers },
});

/** Handles a call of another scheduler's protocol by translating it to nl calls. */
export const compatHandler = <Req, Res>(
  options: CompatOptions,
  rpc: ServedRpc<Req, Res>,
  operation: (compatCall: CompatCall, request: Req) => Promise<Result<Res, NlError>>,
): handleUnaryCall<Buffer, Uint8Array> =>
  handleUnary(options, async (call, caller) => {
    const named = await byToken(options, call.metadata, caller);
    if (!named.ok) return denyCall(call, options, named.error);
    const request = decode(rpc.requestDeserialize, call.request, Infinity);
    if (!request.ok) return request;
    const traceParent = call.metadata.get(TRACE_HEADER)[0]?.toString();
    const answer = await operation(
      { ...compatCall(options, named.value), traceParent },
      request.value,
    );
    if (answer.ok) return ok(rpc.responseSerialize(answer.value));
    return err(withHint(answer.error, named.value.principal === options.defaultPrincipal));
  });

/** These clients print only the message. The port without TLS gets its role from a setting. */
function withHint(error: NlError, isAnonymous: boolean): NlError {
  const needsRole = isAnonymous && error.code === "forbidden";
  const hint = needsRole ? "use a certificate, or change the node's --compat-role" : error.hint;
  return hint === "" ? error : { ...error, message: `${error.message} (${hint})` };
}

/** A token takes precedence over the port or the certificate of the connection. */
async function byToken(
  { access }: CompatOptions,
  metadata: Metadata,
  caller: Caller,
): Promise<Result<Caller, NlError>> {
  const [authorization] = metadata.get("authorization");
  if (authorization === undefined) return ok(caller);
  const token = /^bearer +(\S+) *$/i.exec(String(authorization))?.[1] ?? "";
  const verified = await access.verify(token, "api");
  if (!verified.ok) return verified;
  const { user: principal, credential } = verified.value;
  return ok({ ...caller, principal, credential });
}
