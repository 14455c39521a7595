import { type Context, Hono } from "hono";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { SCHEMA_KINDS, schemaText } from "../../documents/schema-files.ts";
import { type ErrorCode, nlError } from "../../model/error-code.ts";
import { serveCompat } from "../compat/rest.ts";
import { internalError } from "../grpc/status.ts";
import { ROUTES } from "../operations/registry.ts";
import { BodyGate, TOO_MANY_BODIES } from "../pipeline/body-gate.ts";
import { nodeCaller } from "../pipeline/caller.ts";
import { noLeader } from "../pipeline/errors.ts";
import { answerHead } from "./answer-head.ts";
import { rejectLongUrl } from "./header-limits.ts";
import { DEADLINE_MILLIS, identify, requestTraceId, type WebCaller } from "./identify.ts";
import { rejectInvalidUtf8 } from "./input.ts";
import { openApi } from "./open-api.ts";
import { servePages } from "./pages.ts";
import { problemResponse } from "./problem.ts";
import { callApi, type Route } from "./route.ts";
import { rejectOtherSites } from "./same-site.ts";
import { chooseTeam, endSession, login } from "./session.ts";
import { beginSignOn, CALLBACK_PATH, finishSignOn, listIssuers } from "./single-sign-on.ts";
import type { WebDeps } from "./web-deps.ts";

/** Connection details that a listener passes along with a request. */
export type Arrival = {
  readonly onLoopback: boolean;
  /** Call once the caller has been authenticated. */
  readonly identified: () => void;
  readonly lastsLong: () => void;
  /** Closes the connection, also if its client does not read. */
  readonly cutOff?: () => void;
};

export type WebApp = (request: Request, arrival: Arrival) => Promise<Response>;

const DENIALS: ReadonlyMap<number, ErrorCode> = new Map([
  [401, "unauthenticated"],
  [403, "forbidden"],
]);

/** Most bodies without a length are small ones, from clients that never send it. */
const UNKNOWN_BODY_BYTES = 256 * 1024;

/** Pages, REST and events of a node: the same on each of its listeners. */
export function createWebApp(deps: WebDeps): WebApp {
  const app = new Hono<{ Bindings: Arrival }>({ strict: false });
  for (const path of ["/health/live", "/health"]) app.get(path, () => new Response("OK\n"));
  for (const path of ["/health/ready", "/ready"]) app.get(path, () => health(deps));
  app.get("/metrics", ({ req, env }) => metrics(deps, req.raw, env));
  app.get("/v1/openapi.json", () => Response.json(openApi()));
  for (const kind of SCHEMA_KINDS) {
    const headers = { "content-type": "application/schema+json" };
    app.get(
      `/v1/schemas/${kind}.json`,
      async () => new Response(await schemaText(kind), { headers }),
    );
  }
  app.get("/login", ({ req }) => login(deps, req.raw));
  app.post("/logout", ({ req }) => endSession(deps, req.raw));
  app.post("/team", ({ req }) => chooseTeam(deps, req.raw));
  app.get("/login/issuers", () => listIssuers(deps));
  app.get("/login/sso", ({ req }) => beginSignOn(deps, req.raw));
  app.get(CALLBACK_PATH, ({ req }) => finishSignOn(deps, req.raw));
  servePages(app, deps.loadAssets);
  const bodies = new BodyGate(deps.memoryBytes);
  for (const route of ROUTES) {
    const path = route.path.replace("{id}", ":id").replace("{path}", ":path{[^]+}");
    app.on(route.verb.toUpperCase(), path, (context) => answer(deps, { route, bodies }, context));
  }
  if (deps.compat !== null) serveCompat(app, deps, deps.compat);
  app.notFound(({ req }) => nothingFor(req.method, req.path));
  app.onError((bug) => {
    deps.onBug(bug);
    return problemResponse(internalError());
  });
  return async (request, arrival) => {
    const { proxyUrl } = deps;
    const { onLoopback } = arrival;
    const rejection =
      rejectOtherSites(request, { onLoopback, proxyUrl }) ??
      rejectLongUrl(request) ??
      rejectInvalidUtf8(request);
    let isIdentified = false;
    const identified = (): void => {
      isIdentified = true;
      arrival.identified();
    };
    // A proxy connects over loopback too, and nothing reliably tells its requests from local ones.
    const trusted = { ...arrival, identified, onLoopback: onLoopback && proxyUrl === null };
    const response =
      rejection === null
        ? await answerHead(request, (one) => app.fetch(one, trusted))
        : problemResponse(rejection);
    // The pipeline audits the callers that it knows.
    const code = isIdentified ? undefined : DENIALS.get(response.status);
    if (code !== undefined) deps.onDenied({ path: "HTTP", code, traceId: requestTraceId(request) });
    // JSON and events contain other users' text, too.
    response.headers.set("x-content-type-options", "nosniff");
    return response;
  };
}

function nothingFor(verb: string, path: string): Response {
  const verbs = ROUTES.filter((route) => isAt(route, path)).map((route) =>
    route.verb.toUpperCase(),
  );
  const hint = "see /v1/openapi.json for the available endpoints";
  if (verbs.length === 0) return problemResponse(nlError("not_found", "no such endpoint", hint));
  const allowed = verbs.join(", ");
  const rejection = nlError(
    "method_not_allowed",
    `method ${verb} is not allowed for this path`,
    `use ${allowed}`,
  );
  const response = problemResponse(rejection);
  response.headers.set("allow", allowed);
  return response;
}

const isAt = (route: Route, path: string): boolean =>
  new RegExp(`^${route.path.replace("{id}", "[^/]+").replace("{path}", "[^]+")}/?$`).test(path);

/** Metrics describe the jobs of all users, so requests from other machines need a token. */
async function metrics(deps: WebDeps, request: Request, env: Arrival): Promise<Response> {
  if (!env.onLoopback) {
    const caller = await identify(deps, request);
    if (!caller.ok) return problemResponse(caller.error);
    env.identified();
    const rejection = await deps.api.reject(caller.value, ClusterService.getStatus.path);
    if (rejection !== null) return problemResponse(rejection);
  }
  const headers = { "content-type": "text/plain; version=0.0.4; charset=utf-8" };
  return new Response(await deps.metrics.text(), { headers });
}

async function answer(
  deps: WebDeps,
  { route, bodies }: { readonly route: Route; readonly bodies: BodyGate },
  { req, env }: Context<{ Bindings: Arrival }>,
): Promise<Response> {
  const { id = "", path = "" } = req.param() as Readonly<Record<string, string>>;
  const call = { deps, id, path, request: req.raw, lastsLong: env.lastsLong };
  if (route.isPublic) return route.handle({ ...call, caller: thisNode(deps, req.raw) });
  const caller = await identify(deps, req.raw);
  deps.metrics.onIdentified(caller.ok);
  if (!caller.ok) return problemResponse(caller.error);
  env.identified();
  // Authorize before reading the request body; the operations check again.
  for (const method of route.serves) {
    const rejection = await deps.api.reject(caller.value, method);
    if (rejection !== null) return problemResponse(rejection);
  }
  const leave = bodies.enter(bodyBytes(req.raw));
  if (leave === null) return problemResponse(TOO_MANY_BODIES);
  try {
    return await route.handle({ ...call, caller: { ...caller.value, cutOff: env.cutOff } });
  } finally {
    leave();
  }
}

const bodyBytes = ({ headers }: Request): number =>
  headers.has("transfer-encoding") ? UNKNOWN_BODY_BYTES : Number(headers.get("content-length"));

const thisNode = ({ nodeId, platform }: WebDeps, { signal }: Request): WebCaller =>
  nodeCaller(nodeId, platform.clock.monotonicMillis() + DEADLINE_MILLIS, signal);

/** Reports whether this node can serve. Load balancers and supervisors call it without a token. */
async function health(deps: WebDeps): Promise<Response> {
  const deadlineMillis = deps.platform.clock.monotonicMillis() + 1_000;
  const caller = nodeCaller(deps.nodeId, deadlineMillis, new AbortController().signal);
  const status = await callApi({ deps, caller }, ClusterService.getStatus, {});
  if (!status.ok) return problemResponse(status.error);
  if (status.value.leaderId === "") return problemResponse(noLeader());
  if (status.value.ready) return new Response("READY\n");
  return problemResponse(nlError("unreachable", "this node is still catching up", "", 1_000));
}
