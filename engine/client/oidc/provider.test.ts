import { expect, test } from "bun:test";
import { Provider } from "../../security/tokens/provider.ts";
import { browserFlow } from "./browser-flow.ts";
import { deviceFlow } from "./device-flow.ts";

/** Like Keycloak, the issuer lists a scope of its realm that the client may not request. */
async function logIn(flow: typeof deviceFlow, unassignedScope: string) {
  const scopes: string[] = [];
  const authorize = (form: URLSearchParams): Record<string, string> => {
    const scope = form.get("scope") ?? "";
    scopes.push(scope);
    const isRejected = scope.includes(unassignedScope);
    return isRejected ? { error: "invalid_scope" } : { code: "c", device_code: "d" };
  };
  using server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request): Promise<Response> {
      const { origin, pathname, searchParams: query } = new URL(request.url);
      if (pathname === "/token") return Response.json({ id_token: "t" });
      if (pathname === "/device") {
        const form = new URLSearchParams(await request.text());
        return Response.json({ ...authorize(form), interval: 0 });
      }
      if (pathname === "/auth") {
        const result = new URLSearchParams({ ...authorize(query), state: `${query.get("state")}` });
        return Response.redirect(`${query.get("redirect_uri")}?${result}`);
      }
      return Response.json({
        authorization_endpoint: `${origin}/auth`,
        device_authorization_endpoint: `${origin}/device`,
        token_endpoint: `${origin}/token`,
        scopes_supported: ["groups"],
      });
    },
  });
  let browser: Promise<unknown> = Promise.resolve();
  const show = (text: string): void => {
    // The login may close the connection before the last page has been read.
    if (flow === browserFlow) browser = fetch(text.slice("open ".length).trim()).catch(() => null);
  };
  const provider = { issuer: server.url.origin, audience: "nl", claims: ["groups"] };
  const token = await Provider.logIn(
    provider,
    { show, signal: new AbortController().signal },
    flow,
  );
  await browser;
  return { token, scopes };
}

const FLOWS = [
  ["device", deviceFlow],
  ["browser", browserFlow],
] as const;

test.each(FLOWS)("the %s flow starts again without a rejected scope", async (_, flow) => {
  const { token, scopes } = await logIn(flow, "groups");

  expect(token).toEqual({ ok: true, value: "t" });
  expect(scopes).toEqual(["openid profile email groups", "openid profile email"]);
});

test.each(FLOWS)("the %s flow fails if a standard scope is rejected", async (_, flow) => {
  const { token, scopes } = await logIn(flow, "email");

  expect(token).toMatchObject({ error: { message: expect.stringContaining("invalid_scope") } });
  expect(scopes).toHaveLength(2);
});
