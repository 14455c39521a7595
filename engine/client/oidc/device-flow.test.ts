import { expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { deviceToken } from "../device-token.ts";

/** What `oidc-provider` in tests/integrations cannot show: the habits of Google and Keycloak. */

async function logIn(polls: readonly (() => Response)[]) {
  const forms: URLSearchParams[] = [];
  using server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request): Promise<Response> {
      const { origin, pathname } = new URL(request.url);
      if (request.method === "GET") {
        return Response.json({
          device_authorization_endpoint: `${origin}/device`,
          token_endpoint: `${origin}/token`,
        });
      }
      forms.push(new URLSearchParams(await request.text()));
      if (pathname === "/token") return (polls[forms.length - 2] ?? badGateway)();
      const verification_url = "https://id.example/device";
      return Response.json({ device_code: "d", user_code: "AB-CD", interval: 0, verification_url });
    },
  });
  let prompt = "";
  const show = (text: string): void => {
    prompt += text;
  };
  const provider = { issuer: server.url.origin, audience: "nl" };
  const token = await deviceToken(provider, { show, signal: new AbortController().signal });
  return { token, prompt, forms };
}

const badGateway = () => new Response("<h1>Bad Gateway</h1>", { status: 502 });

test("reads Google's field names, sends PKCE, and keeps polling after a 502", async () => {
  const { token, prompt, forms } = await logIn([
    () => Response.json({ error: "authorization_pending" }, { status: 428 }),
    badGateway,
    () => Response.json({ id_token: "t" }),
  ]);

  expect(token).toEqual({ ok: true, value: "t" });
  expect(prompt).toBe("open https://id.example/device and enter AB-CD\n");
  const verifier = forms.at(-1)?.get("code_verifier") ?? "";
  const challenge = createHash("sha256").update(verifier).digest("base64url");
  expect(forms[0]?.get("code_challenge")).toBe(challenge);
});

test("gives up when the provider stays unavailable", async () => {
  const { token } = await logIn([]);

  expect(token).toMatchObject({ error: { message: expect.stringContaining("status 502") } });
});
