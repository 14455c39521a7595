import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { teamUser } from "../../model/users/team-name.ts";
import { USED_LINK_FRAGMENT } from "../../model/users/used-link.ts";
import { cookieTokens, identify, sessionCookie, TOKEN_SEPARATOR } from "./identify.ts";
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
    if ((await identify(deps, request)).ok) return turnTo(deps);
    if (wantsHtml(request)) return redirect(firstPage(deps) + USED_LINK_FRAGMENT);
    const sentence = "this login link has expired or has already been used";
    return problemResponse(nlError("unauthenticated", sentence, "create a new link: nl ui"));
  }
  const session = await deps.access.issueSession(guest);
  if (!session.ok) return problemResponse(session.error);
  return turnTo(deps, sessionHeader(deps, request, session.value));
}

/** The value of `Set-Cookie` that starts a session. */
export const sessionHeader = (
  deps: WebDeps,
  request: Request,
  { token, expiresAt }: { readonly token: string; readonly expiresAt: number },
): string => cookie(deps, token, attributes(deps, new URL(request.url), expiresAt));

/** Makes the browser act as the team `?name=`, or as the session's own user if that is empty. */
export async function chooseTeam(deps: WebDeps, request: Request): Promise<Response> {
  const url = new URL(request.url);
  const team = url.searchParams.get("name") ?? "";
  const caller = await identifySession(deps, request);
  if (!caller.ok) return problemResponse(caller.error);
  const tokens = cookieTokens(request, deps.clusterId).slice(0, 1);
  if (team !== "") {
    const call = { deps, caller: caller.value };
    // An administrator would otherwise get the token of a plain user with that name.
    const listed = await callApi(call, AccessService.listTeams, {});
    if (!listed.ok) return problemResponse(listed.error);
    if (!listed.value.teams.some(({ name }) => name === team)) return problemResponse(NO_TEAM);
    const wanted = { user: teamUser(team), role: "", lifetimeMillis: 0, note: "dashboard" };
    const created = await callApi(call, AccessService.createToken, wanted);
    if (!created.ok) return problemResponse(created.error);
    tokens.push(created.value.token);
  }
  const more = attributes(deps, url, caller.value.credential?.expiresAt ?? 0);
  const headers = { "set-cookie": cookie(deps, tokens.join(TOKEN_SEPARATOR), more) };
  return Response.json({}, { headers });
}

const NO_TEAM = nlError("not_found", "you have no team of this name", "nl team ls");

function attributes({ platform, proxyUrl }: WebDeps, url: URL, until: number): string {
  const seconds = Math.floor((until - platform.clock.now()) / 1_000);
  return `; Max-Age=${seconds}${(proxyUrl ?? url).protocol === "https:" ? "; Secure" : ""}`;
}

/** Only the session: an Authorization header or a team's token would take precedence over it. */
function identifySession(deps: WebDeps, request: Request): ReturnType<typeof identify> {
  const [session = ""] = cookieTokens(request, deps.clusterId);
  const headers = { cookie: `${sessionCookie(deps.clusterId)}=${session}` };
  return identify(deps, new Request(request.url, { headers }));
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
  const caller = await identifySession(deps, request);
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

const firstPage = ({ proxyUrl }: WebDeps): string => proxyUrl?.href ?? "/";

const turnTo = (deps: WebDeps, setCookie?: string): Response =>
  redirect(firstPage(deps), setCookie);

export function redirect(location: string, setCookie?: string): Response {
  const cookies = setCookie === undefined ? {} : { "set-cookie": setCookie };
  const headers = { location, "cache-control": "no-store", ...cookies };
  return new Response(null, { status: 303, headers });
}
