import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { exportJWK, generateKeyPair } from "jose";
import Provider from "oidc-provider";

export type OpenIdProvider = Awaited<ReturnType<typeof startProvider>>;
type Accounts = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/**
 * `oidc-provider` on loopback, with the client `nl`. It requires PKCE and accepts any password. With `web`,
 * it also has the client `dashboard`, and is on another site than the nodes.
 */
export async function startProvider(
  accounts: Accounts,
  clientSecret: string | null,
  web?: { readonly secret: string; readonly redirectUris: readonly string[] },
) {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://${web ? "localhost" : "127.0.0.1"}:${(server.address() as AddressInfo).port}`;
  const { privateKey } = await generateKeyPair("RS256", { extractable: true });
  const provider = new Provider(url, {
    clients: [
      {
        client_id: "nl",
        application_type: "native",
        redirect_uris: ["http://127.0.0.1/callback", "http://127.0.0.1/login/callback"],
        grant_types: ["authorization_code", "urn:ietf:params:oauth:grant-type:device_code"],
        ...(clientSecret === null
          ? { token_endpoint_auth_method: "none" }
          : { client_secret: clientSecret }),
      },
      ...(web
        ? [
            {
              client_id: "dashboard",
              client_secret: web.secret,
              redirect_uris: [...web.redirectUris],
            },
          ]
        : []),
    ],
    jwks: { keys: [await exportJWK(privateKey)] },
    pkce: { required: () => true },
    features: { deviceFlow: { enabled: true }, claimsParameter: { enabled: true } },
    claims: {
      email: ["email", "email_verified"],
      profile: ["preferred_username"],
      groups: ["groups"],
    },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...accounts[sub] }) }),
  });
  server.on("request", provider.callback());
  return { url, stop: () => void server.close().closeAllConnections() };
}

const PAGES_MAX = 20;

/** Does what a user does in a browser: follows redirects and submits every form. Returns the last URL. */
export async function completeLogin(start: string, typed: Readonly<Record<string, string>>) {
  const cookies = new Map<string, string>();
  let next: { url: string; body?: URLSearchParams } = { url: start };
  for (let pages = 0; pages < PAGES_MAX; pages++) {
    const { url, body = null } = next;
    const headers = { cookie: [...cookies.values()].join("; ") };
    const method = body === null ? "GET" : "POST";
    const response = await fetch(url, { method, body, headers, redirect: "manual" });
    for (const cookie of response.headers.getSetCookie()) {
      cookies.set(cookie.replace(/=.*/, ""), cookie.replace(/;.*/, ""));
    }
    const page = await response.text();
    const target = response.headers.get("location") ?? /<form.*?action="(.*?)"/.exec(page)?.[1];
    if (target === undefined) return url;
    const hidden = [...page.matchAll(/type="hidden" name="(.*?)" value="(.*?)"/g)];
    const fields = { ...typed, ...Object.fromEntries(hidden.map((match) => match.slice(1))) };
    const form = response.headers.has("location") ? {} : { body: new URLSearchParams(fields) };
    next = { url: new URL(target, url).href, ...form };
  }
  throw new Error("the login does not end");
}
