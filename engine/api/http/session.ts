import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { identify, sessionCookie } from "./identify.ts";
import { problemResponse } from "./problem.ts";
import { callApi } from "./route.ts";
import type { WebDeps } from "./web-deps.ts";

/** Exchanges the code that `nl ui` made for a session, which is a token that scripts cannot read. */
export async function login(deps: WebDeps, request: Request): Promise<Response> {
  const url = new URL(request.url);
  const creator = url.searchParams.get("node") ?? deps.nodeId;
  if (creator !== deps.nodeId) return problemResponse(otherNode(deps));
  const guest = deps.access.redeemCode(url.searchParams.get("code") ?? "");
  if (guest === null) {
    // A browser with a session is already logged in; any other gets a page with instructions.
    if (wantsHtml(request) || (await identify(deps, request)).ok) return turnTo(deps);
    const sentence = "this login link has expired or has already been used";
    return problemResponse(nlError("unauthenticated", sentence, "create a new link: nl ui"));
  }
  const session = await deps.access.issueSession(guest);
  if (!session.ok) return problemResponse(session.error);
  const seconds = Math.floor((guest.until - deps.platform.clock.now()) / 1_000);
  const secure = (deps.proxyUrl ?? url).protocol === "https:" ? "; Secure" : "";
  return turnTo(deps, cookie(deps, session.value.token, `; Max-Age=${seconds}${secure}`));
}

/** Only its creator knows a login code. On status 404, a load balancer can try the next server. */
const otherNode = ({ nodeId }: WebDeps): NlError =>
  nlError(
    "not_found",
    `this login link was created by another server, but the proxy sent it to ${nodeId}`,
    "let the proxy try every server for this path: nl help dashboard",
  );

const wantsHtml = ({ headers }: Request): boolean =>
  headers.get("accept")?.includes("text/html") ?? false;

/** Revokes the session for all servers. The browser drops its cookie even if that fails. */
export async function endSession(deps: WebDeps, request: Request): Promise<Response> {
  const failure = await revokeSession(deps, request);
  const response = failure === null ? turnTo(deps) : problemResponse(failure);
  response.headers.set("set-cookie", cookie(deps, "", "; Max-Age=0"));
  return response;
}

async function revokeSession(deps: WebDeps, request: Request): Promise<NlError | null> {
  // Only the cookie: an Authorization header would take precedence over it.
  const headers = { cookie: request.headers.get("cookie") ?? "" };
  const caller = await identify(deps, new Request(request.url, { headers }));
  const revoked = caller.ok
    ? await callApi({ deps, caller: caller.value }, AccessService.revokeCredential, {
        id: caller.value.credential?.endsWith ?? "",
      })
    : caller;
  if (revoked.ok || revoked.error.code === "unauthenticated") return null;
  const { error } = revoked;
  return { ...error, message: `the session is still valid on the server: ${error.message}` };
}

/** Other applications behind the same proxy must not receive the session. */
function cookie({ clusterId, proxyUrl }: WebDeps, value: string, more: string): string {
  const path = proxyUrl?.pathname ?? "/";
  return `${sessionCookie(clusterId)}=${value}; Path=${path}; HttpOnly; SameSite=Strict${more}`;
}

const turnTo = ({ proxyUrl }: WebDeps, setCookie?: string): Response =>
  new Response(null, {
    status: 303,
    headers: {
      location: proxyUrl?.href ?? "/",
      "cache-control": "no-store",
      ...(setCookie === undefined ? {} : { "set-cookie": setCookie }),
    },
  });
