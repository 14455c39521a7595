import { z } from "zod";
import { asBuffer } from "../../lib/as-buffer.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import { OPERATIONS_BY_PATH } from "../../model/operations.ts";
import { versioned } from "../../records/versioned.ts";
import { chosenId } from "./chosen-id.ts";
import { DEADLINE_MILLIS, type WebCaller } from "./identify.ts";
import { invalid, knownFields, queryOf, readDocument, validate } from "./input.ts";
import { problemResponse } from "./problem.ts";
import type { WebDeps } from "./web-deps.ts";

/** An authenticated HTTP request. */
export type Call = {
  readonly deps: WebDeps;
  readonly caller: WebCaller;
  /** The `{id}` path parameter. */
  readonly id: string;
  /** The `{path}` path parameter, including slashes; empty if the route has none. */
  readonly path: string;
  readonly request: Request;
  /** Disables the idle timeout. Call it before a response that may pause for a long time. */
  readonly lastsLong: () => void;
};

/** A REST route. The router, the OpenAPI document and the tests read it. */
export type Route = {
  readonly verb: "get" | "post" | "delete";
  readonly path: string;
  /** The method name in generated clients. It must not change once it is released. */
  readonly operationId: string;
  readonly summary: string;
  /** The gRPC paths that it calls. The caller needs access to all of them. */
  readonly serves: readonly string[];
  readonly query: z.ZodObject;
  /** An optional request header that the route reads. */
  readonly header?: RequestHeader;
  /** Schemas by content type. */
  readonly body: Contents;
  readonly answer: Contents;
  readonly handle: (call: Call) => Promise<Response>;
};

export type RequestHeader = { readonly name: string; readonly description: string };

export const IDEMPOTENCY_KEY: RequestHeader = {
  name: "Idempotency-Key",
  description: "a string of your choice; requests by one user with the same key create one object",
};

export const LAST_EVENT_ID: RequestHeader = {
  name: "Last-Event-ID",
  description: "resume after this event id, which may come from any node",
};

export type Contents = Readonly<Record<string, z.ZodType>>;

export type Rpc<Req, Res> = {
  readonly path: string;
  readonly requestSerialize: (request: Req) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Res;
};

/** Calls the API in this process on behalf of the caller. */
export async function callApi<Req, Res>(
  { deps, caller }: Pick<Call, "deps" | "caller">,
  rpc: Rpc<Req, Res>,
  request: Req,
): Promise<Result<Res, NlError>> {
  // Each call gets its own deadline, because a long request makes many calls.
  const deadlineMillis = deps.platform.clock.monotonicMillis() + DEADLINE_MILLIS;
  const asking = { ...caller, deadlineMillis };
  const answer = await deps.api.call(rpc.path, asking, rpc.requestSerialize(request));
  return answer.ok ? ok(rpc.responseDeserialize(asBuffer(answer.value))) : answer;
}

/**
 * The verb and path that the table of operations declares for `rpc`. If its row lists several routes,
 * `suffix` selects one by the end of its path. The operation id is the name of the RPC, followed by
 * the end of the path for any route but its first.
 */
export function routeOf(
  rpc: { readonly path: string },
  suffix = "",
): Pick<Route, "verb" | "path" | "serves" | "operationId"> {
  const routes = OPERATIONS_BY_PATH.get(rpc.path)?.rest ?? [];
  const route = routes.find((one) => one.endsWith(suffix));
  assert(route !== undefined, `${rpc.path} has no such route in engine/model/operations.ts`);
  const [verb = "", path = ""] = route.split(" ");
  const others = [...OPERATIONS_BY_PATH]
    .filter(([other, { rest }]) => other !== rpc.path && rest.includes(route))
    .map(([other]) => other);
  const method = rpc.path.replace(/^.*\/(.)/, (_, first: string) => first.toLowerCase());
  const words = route === routes[0] ? [] : (path.split("/").at(-1)?.match(/\w+/g) ?? []);
  const ending = words.map((word) => word.replace(/^./, (first) => first.toUpperCase())).join("");
  return {
    // The type of `rest` allows only these verbs.
    verb: verb.toLowerCase() as Route["verb"],
    path,
    operationId: method + ending,
    serves: [rpc.path, ...others],
  };
}

export const NOTHING = z.strictObject({});

const SMALL_BODY_BYTES = 16 * 1024;

/** A route that maps to one unary call. */
export function translated<
  Req,
  Res,
  Query extends z.ZodObject = typeof NOTHING,
  Body extends z.ZodObject = typeof NOTHING,
>(
  rpc: Rpc<Req, Res>,
  row: Pick<Route, "summary" | "header"> & {
    /** See `routeOf`. */
    readonly suffix?: string;
    readonly operationId?: string;
    readonly query?: Query;
    readonly body?: Body;
    readonly request: (asked: {
      readonly id: string;
      readonly query: z.output<Query>;
      readonly body: z.output<Body>;
      /** The id of the object to create: derived from `Idempotency-Key`, or random. */
      readonly newId: JobId;
    }) => Req;
    readonly answer: z.ZodType;
    readonly show: (response: Res) => object;
  },
): Route {
  const { verb, path, serves, operationId } = routeOf(rpc, row.suffix);
  const { summary, header, answer, show } = row;
  const query = row.query ?? NOTHING;
  const handle = async (call: Call): Promise<Response> => {
    const { id, request } = call;
    const asked = validate(query, queryOf(request.url));
    if (!asked.ok) return problemResponse(asked.error);
    const body = await readBody(request, row.body);
    if (!body.ok) return problemResponse(body.error);
    const newId = chosenId(call, `${path}/${id}`);
    if (!newId.ok) return problemResponse(newId.error);
    // Both type parameters default to `NOTHING`, the schema used when the row has none.
    const input = { query: asked.value as z.output<Query>, body: body.value as z.output<Body> };
    const response = await callApi(call, rpc, row.request({ id, newId: newId.value, ...input }));
    return response.ok ? json(show(response.value)) : problemResponse(response.error);
  };
  return {
    verb,
    path,
    operationId: row.operationId ?? operationId,
    summary,
    query,
    handle,
    ...(header === undefined ? {} : { header }),
    serves,
    body: row.body === undefined ? {} : { "application/json": row.body },
    answer: { "application/json": answer },
  };
}

/** A missing body is treated as an empty object. */
export async function readBody(
  request: Request,
  schema: z.ZodObject | undefined,
): Promise<Result<unknown, NlError>> {
  if (schema === undefined) return ok({});
  if (request.body === null || request.headers.get("content-length") === "0") {
    return validate(schema, {});
  }
  const document = await readDocument(request, SMALL_BODY_BYTES);
  if (document.ok) return validate(schema, document.value);
  const { code, message } = document.error;
  return code === "invalid_spec" ? err(invalid(message, knownFields(schema))) : document;
}

export const json = (data: object, status = 200): Response =>
  new Response(`${JSON.stringify(versioned(data))}\n`, {
    status,
    headers: { "content-type": "application/json" },
  });
