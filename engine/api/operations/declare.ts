import type { z } from "zod";
import type { OperationPolicy } from "../../model/operations.ts";
import type { Rpc, ServedRpc } from "../../model/wire/rpc.ts";
import {
  bindRoute,
  type NOTHING,
  type Route,
  type RouteDeclaration,
  type Translation,
  translated,
} from "../http/route.ts";
import { type Method, method, type RpcHandler } from "../pipeline/method.ts";

export const DEFAULT_REQUEST_BYTES = 256 * 1024;
/** Leaves space for the forwarding envelope within the gRPC server's limit of 4 MiB. */
export const BATCH_BYTES = 4 * 1024 * 1024 - 4 * 1024;
/** 1 MiB of data plus the other fields. */
export const CHUNK_BYTES = 1024 * 1024 + 1024;

export type Operation = {
  readonly path: string;
  readonly policy: OperationPolicy;
  /** Null if a transport serves the RPC itself. */
  readonly method: Method | null;
  readonly routes: readonly Route[];
};

type Streaming = {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
};

type Options = Pick<OperationPolicy, "roles"> & {
  readonly runsOn?: OperationPolicy["runsOn"];
  /** Routes that read the HTTP request themselves, or several routes for one RPC. */
  readonly routes?: readonly RouteDeclaration[];
};

type UnaryOptions = Options & {
  /** The largest request; `DEFAULT_REQUEST_BYTES` if omitted. */
  readonly limitBytes?: number;
  /** A long poll: it counts against the user's limit, and ends when the caller loses access. */
  readonly waits?: true;
};

/** Declares an operation that changes nothing. By default, any server runs it. */
export const read = unary("safe", "any");

/** Declares a write that clients retry only if it had no effect. By default, the leader runs it. */
export const write = unary("never", "leader");

/** Declares a write that is harmless to repeat, so clients also retry it after a timeout. */
export const idempotentWrite = unary("idempotent", "leader");

/** Declares a stream, or another RPC whose handler is part of a transport (`grpc/register-api.ts`). */
export function servedByTransport(
  { path, requestStream, responseStream }: Streaming,
  { roles, runsOn = "any", retry, routes = [] }: Options & Pick<OperationPolicy, "retry">,
): Operation {
  const stream = requestStream ? "bidi" : "server";
  return {
    path,
    policy: { roles, runsOn, retry, ...(responseStream && { stream }) },
    method: null,
    routes: routes.map((route) => bindRoute(path, route)),
  };
}

function unary(retry: OperationPolicy["retry"], defaultRunsOn: OperationPolicy["runsOn"]) {
  return <
    Req,
    Decoded,
    Res,
    Query extends z.ZodObject = typeof NOTHING,
    Body extends z.ZodObject = typeof NOTHING,
  >(
    rpc: Rpc<Req, Res> & ServedRpc<Decoded, Res> & { readonly responseStream: false },
    handler: NoInfer<RpcHandler<Decoded, Res>>,
    options: UnaryOptions &
      (Translation<NoInfer<Req>, NoInfer<Res>, Query, Body> | { readonly route?: undefined }),
  ): Operation => {
    const { roles, runsOn = defaultRunsOn, routes = [] } = options;
    const { limitBytes = DEFAULT_REQUEST_BYTES, waits = false } = options;
    const all = options.route === undefined ? routes : [translated(rpc, options), ...routes];
    return {
      path: rpc.path,
      policy: { roles, runsOn, retry },
      method: method(rpc, handler, { runsOn, limitBytes, waits }),
      routes: all.map((route) => bindRoute(rpc.path, route)),
    };
  };
}
