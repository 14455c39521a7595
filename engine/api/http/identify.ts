import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { parseTraceParent, TRACE_HEADER } from "../../model/jobs/trace-ids.ts";
import type { VerifiedToken } from "../../security/tokens/tokens.ts";
import type { Reader } from "../pipeline/caller.ts";
import type { WebDeps } from "./web-deps.ts";

export type WebCaller = Reader;

/** Longer than any unary call. */
export const DEADLINE_MILLIS = 35_000;

/**
 * Authenticates an HTTP request by bearer token or session cookie. Client certificates work only
 * over gRPC, because the web server does not see them.
 */
export async function identify(
  { access, clusterId, platform }: WebDeps,
  request: Request,
): Promise<Result<WebCaller, NlError>> {
  const bearer = /^bearer +(\S+) *$/i.exec(request.headers.get("authorization") ?? "")?.[1];
  const [session, teamToken] = cookieTokens(request, clusterId);
  const apiToken = bearer ?? teamToken;
  const token = apiToken ?? session;
  if (token === undefined) return err(unauthenticated());
  const verified = await access.verify(token, apiToken === undefined ? "session" : "api");
  return verified.ok ? ok(webCaller({ platform }, request, verified.value)) : verified;
}

export const webCaller = (
  { platform }: Pick<WebDeps, "platform">,
  request: Request,
  { user, credential }: VerifiedToken,
): WebCaller => ({
  principal: user,
  credential,
  deadlineMillis: platform.clock.monotonicMillis() + DEADLINE_MILLIS,
  signal: request.signal,
  forwarded: false,
  traceId: requestTraceId(request),
});

export const requestTraceId = ({ headers }: Request): string | undefined =>
  parseTraceParent(headers.get(TRACE_HEADER) ?? undefined)?.traceId;

/** Cookies are not scoped by port, so two clusters on one machine need different cookie names. */
export const sessionCookie = (clusterId: string): string => `nl-${clusterId}`;

/** No token contains it. */
export const TOKEN_SEPARATOR = "~";

/** The session and, while its user has chosen a team, a token of that team. */
export const cookieTokens = (request: Request, clusterId: string): readonly string[] =>
  readCookie(request, sessionCookie(clusterId))?.split(TOKEN_SEPARATOR) ?? [];

export function readCookie(request: Request, name: string): string | undefined {
  const cookies = (request.headers.get("cookie") ?? "").split(/; */);
  return cookies.find((cookie) => cookie.startsWith(`${name}=`))?.slice(name.length + 1);
}

const unauthenticated = (): NlError =>
  nlError(
    "unauthenticated",
    "authentication required",
    'create a token with nl token create, and send it: curl -H "Authorization: Bearer TOKEN"',
  );
