import { type CryptoKey, exportJWK, generateKeyPair, SignJWT } from "jose";

export type LoopbackIssuer = Awaited<ReturnType<typeof startIssuer>>;

const LIFETIME_SECONDS = 300;

/**
 * A real OpenID Connect issuer on loopback. It serves its keys over HTTP, signs with them, and
 * completes alice's login from a program on the second poll.
 */
export async function startIssuer() {
  const pair = await generateKeyPair("RS256", { extractable: true });
  const publicKey = { ...(await exportJWK(pair.publicKey)), kid: "one", use: "sig" };
  const state = { isDown: false, requestCount: 0 };
  const server = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: ({ url }) => answer(url) });
  const url = `http://127.0.0.1:${server.port}/ops`;

  async function answer(path: string): Promise<Response> {
    if (state.isDown) return new Response("down for a moment", { status: 502 });
    switch (new URL(path).pathname) {
      case "/ops/keys":
        return Response.json({ keys: [publicKey] });
      case "/ops/.well-known/openid-configuration":
        return Response.json({
          issuer: url,
          jwks_uri: `${url}/keys`,
          token_endpoint: `${url}/token`,
          device_authorization_endpoint: `${url}/device`,
        });
      case "/ops/device":
        return Response.json({
          device_code: "d",
          user_code: "WDJB-MJHT",
          interval: 0,
          verification_uri: `${url}/activate`,
        });
      case "/ops/token":
        state.requestCount++;
        return state.requestCount === 1
          ? Response.json({ error: "authorization_pending" }, { status: 400 })
          : Response.json({ id_token: await tokenOf() });
      default:
        return new Response("", { status: 404 });
    }
  }

  /** A token for alice and the audience `nl`, unless `claims` overrides them. */
  function tokenOf(
    claims: Readonly<Record<string, unknown>> = {},
    { key = pair.privateKey, alg = "RS256" }: { key?: CryptoKey | Uint8Array; alg?: string } = {},
  ): Promise<string> {
    const exp = Math.floor(Date.now() / 1_000) + LIFETIME_SECONDS;
    return new SignJWT({ iss: url, aud: "nl", preferred_username: "alice", exp, ...claims })
      .setProtectedHeader({ alg, kid: "one" })
      .sign(key);
  }

  return { url, publicKey, state, tokenOf, stop: () => server.stop(true) };
}
