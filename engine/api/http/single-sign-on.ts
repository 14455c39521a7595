import { randomBytes } from "node:crypto";
import { html } from "hono/html";
import { decodeJwt } from "jose";
import { z } from "zod";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { ERROR_CODES, failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { atMost } from "../../security/identity.ts";
import { parseMaxRole } from "../../security/presented-credential.ts";
import type { IssuedToken } from "../../security/tokens/access.ts";
import type { Issuer } from "../../security/tokens/issuer.ts";
import { neededClaims } from "../../security/tokens/issuer-claims.ts";
import { Provider } from "../../security/tokens/provider.ts";
import type { VerifiedToken } from "../../security/tokens/tokens.ts";
import { readWebClient } from "../../security/tokens/web-client.ts";
import { readCookie, sessionCookie, webCaller } from "./identify.ts";
import { PAGE_HEADERS } from "./pages.ts";
import { callApi } from "./route.ts";
import { redirect, sessionHeader } from "./session.ts";
import type { WebDeps } from "./web-deps.ts";

/** The dashboard's authorization code flow with PKCE (OpenID Connect Core 1.0 §3.1). */

export const CALLBACK_PATH = "/login/callback";

/** A login in progress. The browser holds it in a signed cookie, so that any server can finish it. */
const LOGIN = z.object({
  /** The request's `state` and `nonce`. */
  id: z.string(),
  verifier: z.string(),
  /** The issuer's prefix. */
  issuer: z.string(),
  /** The dashboard's address, as the browser knows it. */
  base: z.string(),
  /** The path and query of the page to return to. */
  next: z.string(),
  hasClaimScopes: z.boolean(),
});

type Login = z.output<typeof LOGIN>;
type Visit = { readonly deps: WebDeps; readonly request: Request };
type Party = { readonly provider: Provider; readonly issuer: Issuer; readonly clientId: string };

const LOGIN_SECONDS = 15 * 60;
/** A cookie holds 4 KiB. A longer path returns to the overview. */
const NEXT_LENGTH_MAX = 1500;

const NOT_BEGUN = nlError(
  "unauthenticated",
  "this login has expired, or was begun in another browser or at another address",
  "open your link again",
);

/** What the locked page offers. */
export function listIssuers({ access }: WebDeps): Response {
  const issuers = access.webIssuers().map(({ settings: { prefix, url } }) => ({
    prefix,
    name: prefix || new URL(url).hostname,
  }));
  return Response.json({ issuers });
}

/** Sends the browser to the issuer `?issuer=`, from which it returns to the page `?next=`. */
export function beginSignOn(deps: WebDeps, request: Request): Promise<Response> {
  const { searchParams } = new URL(request.url);
  // Only a path and a query are taken, so that no link can lead to another site.
  const page = URL.parse(searchParams.get("next") ?? "/", "http://dashboard");
  const next = page?.pathname.startsWith("/") ? page.pathname + page.search : "/";
  return sendToIssuer(
    { deps, request },
    {
      issuer: searchParams.get("issuer") ?? "",
      base: baseOf({ deps, request }),
      next: next.length > NEXT_LENGTH_MAX ? "/" : next,
      hasClaimScopes: true,
    },
  );
}

/** Exchanges the issuer's code for a session. */
export async function finishSignOn(deps: WebDeps, request: Request): Promise<Response> {
  const visit = { deps, request };
  const answer = Object.fromEntries(new URL(request.url).searchParams);
  const id = answer["state"] ?? "";
  const signed = readCookie(request, cookieName(deps, id)) ?? "";
  const login = LOGIN.safeParse(await deps.access.verifyLoginState(signed)).data;
  if (login?.id !== id) return failurePage(NOT_BEGUN, { base: baseOf(visit), next: "/" });
  const result = await withProvider(visit, login, async (party) => {
    if (party.provider.dropRejectedScopes(answer)) {
      return ok(await sendToIssuer(visit, { ...login, hasClaimScopes: false }));
    }
    const verified = await redeemCode(party, login, answer);
    const session = verified.ok ? await startSession(visit, verified.value) : verified;
    if (!session.ok) return session;
    return ok(redirect(login.base + login.next, sessionHeader(deps, request, session.value)));
  });
  const response = result.ok ? result.value : await failurePage(result.error, login);
  response.headers.append("set-cookie", loginCookie(deps, login, null));
  return response;
}

/** The URL of a request over HTTPS does not have its host. */
function baseOf({ deps, request }: Visit): string {
  const url = new URL(request.url);
  const named = URL.parse(`${url.protocol}//${request.headers.get("host") ?? ""}`) ?? url;
  return deps.proxyUrl?.href.replace(/\/$/, "") ?? named.origin;
}

async function sendToIssuer(
  visit: Visit,
  wanted: Omit<Login, "id" | "verifier">,
): Promise<Response> {
  const { deps } = visit;
  const [id, verifier] = [randomBytes(16).toString("hex"), randomBytes(32).toString("base64url")];
  const login = { ...wanted, id, verifier };
  const result = await withProvider(visit, login, async ({ provider }) => {
    const url = provider.authorizationUrl({
      redirect_uri: redirectUri(login),
      state: id,
      nonce: id,
    });
    if (url === null) return err(provider.unsupported("authorization code"));
    const signed = await deps.access.signLoginState(login, LOGIN_SECONDS);
    return signed.ok ? ok(redirect(url, loginCookie(deps, login, signed.value))) : signed;
  });
  return result.ok ? result.value : failurePage(result.error, login);
}

async function withProvider(
  { deps, request }: Visit,
  { issuer: prefix, verifier, hasClaimScopes }: Login,
  step: (party: Party) => Promise<Result<Response, NlError>>,
): Promise<Result<Response, NlError>> {
  const issuer = deps.access.webIssuers().find((one) => one.prefix === prefix);
  if (issuer === undefined) {
    const hint = "all servers need the same settings: nl help single-sign-on";
    return failWith("not_found", `${deps.nodeId} does not offer this login`, hint);
  }
  const client = await readWebClient(issuer.settings);
  if (!client.ok) return client;
  const { id: clientId, secret: clientSecret } = client.value;
  const claims = neededClaims(issuer.settings);
  const secretHint = "an administrator must give it in the file of the setting oidc-web-client";
  const options = { signal: request.signal, clientSecret, secretHint, verifier, hasClaimScopes };
  return Provider.logIn(
    { issuer: issuer.settings.url, audience: clientId, claims },
    { ...options, show: () => undefined },
    (provider) => step({ provider, issuer, clientId }),
  );
}

const redirectUri = ({ base }: Login): string => base + CALLBACK_PATH;

async function redeemCode(
  { provider, issuer, clientId }: Party,
  login: Login,
  { code, iss, ...failure }: Readonly<Record<string, string>>,
): Promise<Result<VerifiedToken, NlError>> {
  // One issuer must never receive the code of another (RFC 9207).
  if (iss !== undefined && !issuer.names.includes(iss)) return err(NOT_BEGUN);
  if (code === undefined) return err(provider.rejection(failure));
  const grant = { grant_type: "authorization_code", code, redirect_uri: redirectUri(login) };
  const answer = await provider.redeem(grant);
  const token = answer["id_token"];
  if (typeof token !== "string") return err(provider.rejection(answer));
  const verified = await issuer.verify(token, clientId);
  return !verified.ok || decodeJwt(token)["nonce"] === login.id ? verified : err(NOT_BEGUN);
}

/**
 * Does what `nl login` and `nl ui` do together, so the same rules admit the user, and the login is
 * listed, audited and revocable. The certificate's key is discarded.
 */
async function startSession(
  { deps, request }: Visit,
  verified: VerifiedToken,
): Promise<Result<IssuedToken, NlError>> {
  const { user, credential } = verified;
  const { requestPem } = await createKeyRequest();
  const call = { deps, caller: webCaller(deps, request, verified) };
  const login = await callApi(call, AccessService.logIn, { requestPem });
  if (!login.ok) return login;
  const { serial, role, expiresAt } = login.value;
  return deps.access.issueSession({
    user: { ...user, role: atMost(user.role, parseMaxRole(role)) },
    maxRole: credential.maxRole,
    serial,
    until: expiresAt as UnixMillis,
  });
}

/** Each login has its own, because a user may open several links at once. */
const cookieName = ({ clusterId }: WebDeps, id: string): string =>
  `${sessionCookie(clusterId)}-login-${id}`;

/** A `Strict` cookie would not come back from the issuer's site. Null removes the cookie. */
function loginCookie(deps: WebDeps, login: Login, value: string | null): string {
  const { pathname, protocol } = new URL(redirectUri(login));
  const more = `Max-Age=${value === null ? 0 : LOGIN_SECONDS}${protocol === "https:" ? "; Secure" : ""}`;
  return `${cookieName(deps, login.id)}=${value ?? ""}; Path=${pathname}; HttpOnly; SameSite=Lax; ${more}`;
}

/** The template escapes every value. */
async function failurePage(
  { code, message, hint }: NlError,
  { base, next }: Pick<Login, "base" | "next">,
): Promise<Response> {
  const page = await html`<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Not signed in · nl</title>
<link rel="stylesheet" href="${base}/assets/page.css">
<main class="locked">
<h1>nl</h1>
<p>You are not signed in: ${message}.</p>
<p>Hint: ${hint || "try again"}</p>
<p><a href="${base}${next}">Try again</a></p>
</main>`;
  const headers = { ...PAGE_HEADERS, "content-type": "text/html; charset=utf-8" };
  return new Response(`${page}`, { status: ERROR_CODES[code].http, headers });
}
