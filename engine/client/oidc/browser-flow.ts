import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Fields, Provider } from "../../security/tokens/provider.ts";

const LOGIN_MILLIS_MAX = 10 * 60_000;

/**
 * The authorization code flow with a redirect to a free loopback port (RFC 8252 §7.3). It needs a
 * browser on this machine.
 */
export async function browserFlow(provider: Provider): Promise<Result<string, NlError>> {
  if (provider.endpoint("authorization") === null)
    return err(provider.unsupported("authorization code"));
  const state = randomUUID();
  const redirected = Promise.withResolvers<Fields>();
  const redirectUri = (): string =>
    `http://127.0.0.1:${(server.address() as AddressInfo).port}/callback`;
  const loginUrl = (): string =>
    provider.authorizationUrl({ redirect_uri: redirectUri(), state }) ?? "";
  const server = createServer(({ url = "" }, response) => {
    const query = URL.parse(url, "http://127.0.0.1")?.searchParams;
    // Any page can send the browser here; only the provider knows the state.
    const isOurs = query?.get("state") === state;
    if (isOurs && provider.dropRejectedScopes(Object.fromEntries(query))) {
      response.writeHead(302, { location: loginUrl(), connection: "close" }).end();
      return;
    }
    response.writeHead(isOurs ? 200 : 404, { "content-type": "text/plain", connection: "close" });
    response.end(isOurs ? "You can close this page and return to nl login.\n" : "");
    if (isOurs) redirected.resolve(Object.fromEntries(query));
  });
  const stop = () => redirected.resolve({ error: "it was not completed in time" });
  const timer = setTimeout(stop, LOGIN_MILLIS_MAX);
  provider.options.signal.addEventListener("abort", stop);
  try {
    await once(server.listen(0, "127.0.0.1"), "listening");
    const redirect_uri = redirectUri();
    provider.options.show(`open ${loginUrl()}\n`);
    const { code, ...failure } = await redirected.promise;
    if (typeof code !== "string") return err(provider.rejection(failure));
    const answer = await provider.redeem({ grant_type: "authorization_code", code, redirect_uri });
    const token = answer["id_token"];
    return typeof token === "string" ? ok(token) : err(provider.rejection(answer));
  } finally {
    clearTimeout(timer);
    server.close();
    // A browser may keep a spare connection open, which would keep this process alive.
    server.closeAllConnections();
  }
}
