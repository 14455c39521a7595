import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { OperationPolicy } from "../../model/operations.ts";
import type { ServedRpc } from "../../model/wire/rpc.ts";
import type { Caller } from "./caller.ts";
import type { ApiContext } from "./context.ts";

export type RpcHandler<Req, Res> = (
  context: ApiContext,
  caller: Caller,
  request: Req,
) => Promise<Result<Res, NlError>>;

/** A unary operation with its handler, in the form that every transport calls: bytes in, bytes out. */
export type Method = {
  readonly path: string;
  readonly runsOn: OperationPolicy["runsOn"];
  /** Checked before the request is decoded. */
  readonly limitBytes: number;
  readonly waits: boolean;
  readonly run: RpcHandler<Buffer, Uint8Array>;
};

export function method<Req, Res>(
  rpc: ServedRpc<Req, Res>,
  handler: RpcHandler<Req, Res>,
  options: Omit<Method, "path" | "run">,
): Method {
  return {
    ...options,
    path: rpc.path,
    run: async (context, caller, request) => {
      const decoded = decode(rpc, request);
      if (!decoded.ok) return decoded;
      const answer = await handler(context, caller, decoded.value);
      return answer.ok ? ok(rpc.responseSerialize(answer.value)) : answer;
    },
  };
}

function decode<Req, Res>(rpc: ServedRpc<Req, Res>, bytes: Buffer): Result<Req, NlError> {
  try {
    return ok(rpc.requestDeserialize(bytes));
  } catch (error) {
    // The bytes are external input, so a decoding failure is the caller's error, not a bug.
    return failWith(
      "invalid_argument",
      `cannot decode the request of ${rpc.path}: ${String(error)}`,
      "use a client of the same version",
    );
  }
}
