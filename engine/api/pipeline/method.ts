import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import {
  DEFAULT_REQUEST_BYTES,
  OPERATIONS_BY_PATH,
  type Operation,
} from "../../model/operations.ts";
import type { Caller } from "./caller.ts";
import type { ApiContext } from "./context.ts";

type Handler<Req, Res> = (
  context: ApiContext,
  caller: Caller,
  request: Req,
) => Promise<Result<Res, NlError>>;

/** The parts of a generated method definition that the server needs. */
type Rpc<Req, Res> = {
  readonly path: string;
  readonly requestDeserialize: (bytes: Buffer) => Req;
  readonly responseSerialize: (response: Res) => Buffer;
};

/** A unary operation with its handler, in the form that every transport calls: bytes in, bytes out. */
export type Method = {
  readonly path: string;
  readonly runsOn: Operation["runsOn"];
  /** Checked before the request is decoded. */
  readonly limitBytes: number;
  readonly waits: boolean;
  readonly run: Handler<Buffer, Uint8Array>;
};

/** Binds a handler to the RPC's row in the table of operations. */
export function method<Req, Res>(rpc: Rpc<Req, Res>, handler: Handler<Req, Res>): Method {
  const operation = OPERATIONS_BY_PATH.get(rpc.path);
  assert(operation !== undefined, `${rpc.path} has no row in engine/model/operations.ts`);
  return {
    path: rpc.path,
    runsOn: operation.runsOn,
    limitBytes: operation.limitBytes ?? DEFAULT_REQUEST_BYTES,
    waits: operation.waits ?? false,
    run: async (context, caller, request) => {
      const decoded = decode(rpc, request);
      if (!decoded.ok) return decoded;
      const answer = await handler(context, caller, decoded.value);
      return answer.ok ? ok(rpc.responseSerialize(answer.value)) : answer;
    },
  };
}

function decode<Req, Res>(rpc: Rpc<Req, Res>, bytes: Buffer): Result<Req, NlError> {
  try {
    return ok(rpc.requestDeserialize(bytes));
  } catch (error) {
    // The bytes are external input, so a decoding failure is the caller's error, not a bug.
    return err(
      nlError(
        "invalid_argument",
        `cannot decode the request of ${rpc.path}: ${String(error)}`,
        "use a client of the same version",
      ),
    );
  }
}
