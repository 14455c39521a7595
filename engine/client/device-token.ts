import { setTimeout as pause } from "node:timers/promises";
import { cleanLine } from "../lib/clean-text.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import type { LoginPlace } from "./log-in.ts";

const TIMEOUT_MILLIS = 15_000;
const INTERVAL_SECONDS = 5;
const GRANT = "urn:ietf:params:oauth:grant-type:device_code";

type Fields = Readonly<Record<string, unknown>>;

/**
 * Obtains a token with the OAuth device authorization flow (RFC 8628). `show` prints the URL to
 * open and the code to enter.
 */
export async function deviceToken(
  { issuer, audience: client_id }: LoginPlace,
  { show, signal }: { readonly show: (text: string) => void; readonly signal: AbortSignal },
): Promise<Result<string, NlError>> {
  try {
    const found = await ask(
      `${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`,
      signal,
    );
    const { device_authorization_endpoint: begin, token_endpoint: end } = found;
    if (typeof begin !== "string" || typeof end !== "string") return err(noDevices(issuer));
    const begun = await ask(begin, signal, { client_id, scope: "openid profile email" });
    const { device_code, user_code, verification_uri: where } = begun;
    if (typeof device_code !== "string") return err(refused(issuer, begun));
    show(`${cleanLine(`open ${where} and enter ${user_code}`)}\n`);
    return await poll(begun, async () =>
      ask(end, signal, { client_id, device_code, grant_type: GRANT }),
    );
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    return err(nlError("unreachable", `cannot reach ${issuer}: ${why}`, "try again"));
  }

  async function poll(begun: Fields, next: () => Promise<Fields>) {
    let seconds = Number(begun["interval"] ?? INTERVAL_SECONDS);
    for (;;) {
      await pause(seconds * 1_000, undefined, { signal });
      const answer = await next();
      const { id_token: token, error } = answer;
      if (typeof token === "string") return ok(token);
      if (error === "slow_down") seconds += INTERVAL_SECONDS;
      else if (error !== "authorization_pending") return err(refused(issuer, answer));
    }
  }
}

async function ask(url: string, signal: AbortSignal, form?: Record<string, string>) {
  const method = form === undefined ? "GET" : "POST";
  const body = form === undefined ? null : new URLSearchParams(form);
  const ending = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MILLIS)]);
  const answer = await fetch(url, { method, body, signal: ending, redirect: "error" });
  return (await answer.json()) as Fields;
}

const noDevices = (issuer: string): NlError =>
  nlError(
    "refused",
    `${issuer} does not support the device authorization flow`,
    "get a token from the issuer another way, then run: nl login ADDRESS TOKEN-FILE",
  );

const refused = (issuer: string, { error, error_description: why }: Fields): NlError =>
  nlError(
    "unauthenticated",
    `${issuer} rejected the login: ${why ?? error ?? "no token"}`,
    "log in again",
  );
