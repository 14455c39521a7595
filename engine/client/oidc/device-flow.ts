import { setTimeout as pause } from "node:timers/promises";
import { err, ok, type Result } from "../../lib/result.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Fields, Provider } from "../../security/tokens/provider.ts";

const INTERVAL_SECONDS = 5;
const EXPIRY_SECONDS = 1_800;
/** Consecutive polls that may fail before the login is given up. */
const FAILURES_MAX = 5;
const GRANT = "urn:ietf:params:oauth:grant-type:device_code";

/** The device authorization flow (RFC 8628): the user enters a code in a browser on any machine. */
export async function deviceFlow(provider: Provider): Promise<Result<string, NlError>> {
  const endpoint = provider.endpoint("device_authorization");
  if (endpoint === null) return err(provider.unsupported("device authorization"));
  const begun = await provider.post(endpoint, provider.authorization);
  if (provider.dropRejectedScopes(begun)) return deviceFlow(provider);
  // Google's name for the field predates the standard.
  const { device_code: code, user_code, verification_uri, verification_url } = begun;
  if (typeof code !== "string") return err(provider.rejection(begun));
  const where = verification_uri ?? verification_url;
  provider.options.show(`${cleanLine(`open ${where} and enter ${user_code}`)}\n`);
  return poll(provider, begun, () => provider.redeem({ device_code: code, grant_type: GRANT }));
}

async function poll(provider: Provider, begun: Fields, redeem: () => Promise<Fields>) {
  const { signal } = provider.options;
  const endsAt = Date.now() + secondsOf(begun["expires_in"], EXPIRY_SECONDS) * 1_000;
  let seconds = secondsOf(begun["interval"], INTERVAL_SECONDS);
  let failures = 0;
  while (Date.now() < endsAt) {
    await pause(seconds * 1_000, undefined, { signal });
    const answer = await redeem().catch((cause: unknown) => {
      if (++failures > FAILURES_MAX) throw cause;
      return null;
    });
    if (answer === null) continue;
    failures = 0;
    const { id_token: token, error } = answer;
    if (typeof token === "string") return ok(token);
    if (error === "slow_down") seconds += INTERVAL_SECONDS;
    else if (error !== "authorization_pending") return err(provider.rejection(answer));
  }
  return err(provider.rejection({ error: "the code has expired" }));
}

function secondsOf(value: unknown, otherwise: number): number {
  const seconds = Number(value ?? otherwise);
  return seconds >= 0 ? seconds : otherwise;
}
