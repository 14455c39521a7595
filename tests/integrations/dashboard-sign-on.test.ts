import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Browser, Page } from "playwright-core";
import { startMailServer } from "../../engine/notifications/testing/mail-server.ts";
import { accessibilityViolations, launchBrowser } from "../cluster/harness/browser.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { completeLogin, startProvider } from "./openid-provider.ts";

/** Signing in to the dashboard at a certified OpenID provider, which is on another site. */

const SECRET = "0123 s3cret+/=";
const HOUR_MILLIS = 3_600_000;
const HTTPS_OFFSET = 10;
const WEB_OFFSET = 20;

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const web = (at: number): string => `http://127.0.0.1:${cluster.portBase + WEB_OFFSET + at}`;
const secure = `https://127.0.0.1:${cluster.portBase + HTTPS_OFFSET}`;
const accounts = {
  ann: { preferred_username: "ann", groups: ["ops"] },
  eve: { preferred_username: "eve", groups: [] },
};
const redirectUris = [web(0), web(1), web(2), secure].map((base) => `${base}/login/callback`);
const provider = await startProvider(accounts, null, { secret: SECRET, redirectUris });
const partner = await startProvider(accounts, null);
const mail = await startMailServer({ disabledCommands: ["STARTTLS"] });
const clientFile = lab.path("client.yaml");
const writeClient = (secret: string) =>
  Bun.write(clientFile, `client_id: dashboard\nclient_secret: ${secret}\n`);

beforeAll(async () => {
  await writeClient(SECRET);
  const common = { audience: "nl", role: "ops=admin", "max-role": "operator" };
  const issuers = [
    { ...common, issuer: provider.url, prefix: "corp", "web-client": clientFile },
    { ...common, issuer: partner.url },
    { ...common, issuer: "http://127.0.0.1:1", prefix: "ci" },
  ];
  const env = {
    NL_OIDC_ISSUERS: JSON.stringify(issuers),
    NL_NOTIFY_SMTP: mail.url,
    NL_NOTIFY_FROM: "nl@example.com",
    NL_NOTIFY_DOMAIN: "example.com",
  };
  const flags = ["--driver", "plain", "--port-base", `${cluster.portBase}`];
  expect(await cluster.nl(["up", ...flags], { env })).toMatchObject({ code: 0 });
});

afterAll(async () => {
  await lab.close();
  await mail.stop();
  provider.stop();
  partner.stop();
});

describe.skipIf(isMissing("chromium"))("in a browser", () => {
  let browser: Browser;
  let link = "";

  beforeAll(async () => {
    browser = await launchBrowser();
    const sales = {
      every: "24h",
      notify: ["mailto:data@example.com"],
      jobs: { load: { driver: "auto", run: "exit 3" } },
    };
    await Bun.write(lab.path("sales.yaml"), JSON.stringify({ schedules: { sales } }));
    expect(await cluster.nl(["apply", "-f", "sales.yaml"])).toMatchObject({ code: 0 });
    await cluster.nl(["schedule", "run", "sales"]);
    link = await until(
      "the email arrives",
      () => /http:\S+/.exec(mail.received[0]?.text ?? "")?.[0] ?? null,
    );
  });
  afterAll(() => browser.close());

  async function openLink(url = link): Promise<Page> {
    const context = await browser.newContext({ ignoreHTTPSErrors: true });
    // The provider's own pages name a font on the internet.
    await context.route(/^https:\/\/(?!127\.0\.0\.1:)/, (route) => route.abort());
    const page = await context.newPage();
    await page.goto(url);
    await page.getByRole("button", { name: "Sign in with corp" }).waitFor();
    return page;
  }

  async function signIn(page: Page, login: string): Promise<void> {
    await page.getByRole("button", { name: "Sign in with corp" }).click();
    await page.locator("[name=login]").fill(login);
    await page.locator("[name=password]").fill("any");
    await page.getByRole("button", { name: "Sign-in" }).click();
    await page.getByRole("button", { name: "Continue" }).click();
  }

  test("the link in a failure email leads through the login to that run", async () => {
    const page = await openLink();
    const offered = await page.getByRole("button").allTextContents();
    const violations = await accessibilityViolations(page, "locked");

    await signIn(page, "ann");

    await page.getByRole("main").getByText("exited 3").waitFor();
    const cookies = (await page.context().cookies()).filter(({ name }) => name.startsWith("nl-"));
    const hours = cookies.map(({ expires }) => (expires * 1000 - Date.now()) / HOUR_MILLIS);
    expect([page.url(), offered.length, violations]).toEqual([link, 2, []]);
    expect(hours.map(Math.round)).toEqual([12]);
    expect(cookies).toMatchObject([{ httpOnly: true, sameSite: "Strict" }]);
  });

  test("the same login works on the HTTPS port, and leaves only the session's cookie", async () => {
    const url = link.replace(new URL(link).origin, secure);
    const page = await openLink(url);

    await signIn(page, "ann");

    await page
      .getByRole("main")
      .getByText(/exited 3|You are not signed in/)
      .waitFor();
    const cookies = (await page.context().cookies()).filter(({ name }) => name.startsWith("nl-"));
    expect(cookies).toMatchObject([{ httpOnly: true, sameSite: "Strict", secure: true }]);
    expect(await page.getByRole("main").textContent()).toContain("exited 3");
    expect(page.url()).toBe(url);
  });

  test("a user whom no rule admits reads why, and gets no session", async () => {
    const page = await openLink();

    await signIn(page, "eve");

    await page.getByText("corp:eve is not a user of this cluster").waitFor();
    expect(await accessibilityViolations(page, "rejected")).toEqual([]);
    await page.getByRole("link", { name: "Try again" }).click();
    await page.getByText("You are not signed in").waitFor();
    expect(page.url()).toBe(link);
  });
});

const cookieOf = ({ headers }: Response, at = 0): string =>
  headers.getSetCookie()[at]?.split(";")[0] ?? "";

/** Logs in at the provider, and returns its answer without the browser's cookie having been sent. */
async function begin(query: string) {
  const started = await fetch(`${web(0)}/login/sso?${query}`, { redirect: "manual" });
  const typed = { login: "ann", password: "any" };
  const { search } = new URL(await completeLogin(started.headers.get("location") ?? "", typed));
  const finish = (cookie = cookieOf(started)) =>
    fetch(`${web(1)}/login/callback${search}`, { headers: { cookie }, redirect: "manual" });
  return { cookie: cookieOf(started), finish };
}

const whoami = async (cookie: string): Promise<unknown> =>
  (await fetch(`${web(2)}/v1/whoami`, { headers: { cookie } })).json();

test("another server finishes a login once, and the session can be revoked", async () => {
  const { finish } = await begin("issuer=&next=/jobs%3Fq%3Dx");

  const finished = await finish();
  const again = await finish();

  expect(finished.headers.get("location")).toBe(`${web(0)}/jobs?q=x`);
  expect(again.status).toBe(401);
  expect(await whoami(cookieOf(finished))).toMatchObject({ user: "ann", role: "operator" });
  await cluster.nl(["user", "set", "ann", "--role", "admin"]);
  expect(await whoami(cookieOf(finished))).toMatchObject({ role: "operator" });
  const { stdout } = await cluster.nl(["certs", "ls"]);
  const [serial] = /^\w+(?= +ann )/m.exec(stdout) ?? [];
  expect(await cluster.nl(["certs", "revoke", serial ?? "", "-y"])).toMatchObject({ code: 0 });
  await until("every server rejects the session", async () =>
    JSON.stringify(await whoami(cookieOf(finished))).includes("revoked"),
  );
});

test("only the browser that began a login can finish it, and it stays on the dashboard", async () => {
  const [own, other] = [await begin("issuer=corp&next=//localhost/x"), await begin("issuer=corp")];
  const [name, value] = [own.cookie.split("=")[0], other.cookie.split("=")[1]];

  const wrong = ["", other.cookie, `${name}=${value}`, own.cookie.slice(0, -4)];
  const statuses = await Promise.all(wrong.map(async (one) => (await own.finish(one)).status));

  expect(statuses).toEqual([401, 401, 401, 401]);
  expect((await own.finish()).headers.get("location")).toStartWith(`${web(0)}/`);
  expect(await whoami(`${name?.replace(/-login.*/, "")}=${value}`)).toMatchObject({
    code: "unauthenticated",
  });
});

test("over HTTPS, the login returns to the address that the browser has used", async () => {
  const base = `https://localhost:${cluster.portBase + HTTPS_OFFSET}`;
  const tls = { rejectUnauthorized: false };

  const { headers } = await fetch(`${base}/login/sso`, { tls, redirect: "manual" });

  const sent = new URL(headers.get("location") ?? "").searchParams;
  expect(sent.get("redirect_uri")).toBe(`${base}/login/callback`);
  expect(headers.get("set-cookie")).toMatch(/HttpOnly; SameSite=Lax; .*Secure/);
});

test("a wrong or broken client file is named, without its content", async () => {
  await writeClient("wrong");
  const rejected = await (await (await begin("issuer=corp")).finish()).text();
  await writeClient(`[${SECRET}`);
  const broken = await (await fetch(`${web(0)}/login/sso?issuer=corp`)).text();

  expect(rejected).toContain("oidc-web-client");
  expect(broken).toContain("oidc-web-client");
  expect(broken).not.toContain("s3cret");
});
