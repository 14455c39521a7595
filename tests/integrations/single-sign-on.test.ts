import { afterAll, beforeAll, expect, test } from "bun:test";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { program } from "../cluster/harness/program.ts";
import { isMissing, processDriver } from "../support/requirements.ts";
import { completeLogin, type OpenIdProvider, startProvider } from "./openid-provider.ts";

/** `nl login` against two certified OpenID providers, on a cluster whose followers forward calls. */

const ANN = "Ann.Lee+nl@corp.example";
const SECRET = "s3cret+/ =";
const PROMPT = /^open (\S+)(?: and enter (\S+))?\n/m;

const lab = new Lab();
let cluster: LocalCluster;
let provider: OpenIdProvider;
let partner: OpenIdProvider;
let fingerprint = "";

beforeAll(async () => {
  const ann = { email: ANN, email_verified: true, groups: ["dev"] };
  const bob = { ...ann, email: "bob@corp.example" };
  provider = await startProvider({ ann, bob, eve: { ...ann, email_verified: false } }, SECRET);
  partner = await startProvider({ ann: { ...ann, preferred_username: ANN } }, null);
  const issuers = [
    { issuer: provider.url, audience: "nl", user: "email", role: "dev=submitter" },
    {
      issuer: partner.url,
      audience: "nl",
      prefix: "ci",
      role: "dev=admin",
      "max-role": "operator",
    },
  ];
  cluster = await LocalCluster.allocate(lab, "cluster");
  const env = { NL_OIDC_ISSUERS: JSON.stringify(issuers) };
  const up = await cluster.nl(
    ["up", "--driver", processDriver(), "--port-base", `${cluster.portBase}`],
    {
      env,
    },
  );
  expect(up).toMatchObject({ code: 0 });
  ({ fingerprint } = JSON.parse((await cluster.nl(["certs", "show", "-o", "json"])).stdout));
});
afterAll(async () => {
  await lab.close();
  provider.stop();
  partner.stop();
});

const on = (laptop: string, ...words: string[]) =>
  cluster.nl(words, { env: { NL_DATA_DIR: lab.path(laptop) } });

/** Returns what `nl login` printed. */
async function logIn(laptop: string, login: string, ...flags: string[]): Promise<string> {
  const address = `127.0.0.1:${cluster.portBase + 10}`;
  const words = ["login", address, "--fingerprint", fingerprint, ...flags];
  const env = { ...cluster.env, NL_DATA_DIR: lab.path(laptop) };
  const child = Bun.spawn([...(await program()), ...words], { env, stderr: "pipe" });
  let printed = "";
  for await (const chunk of child.stderr) {
    const hasOpened = PROMPT.test(printed);
    printed += Buffer.from(chunk).toString();
    const [, url, user_code = ""] = PROMPT.exec(printed) ?? [];
    if (url === undefined || hasOpened) continue;
    await completeLogin(url, { login, password: "any", user_code });
  }
  return printed;
}

test.concurrent("the device flow admits an e-mail address with its group's role", async () => {
  expect(await logIn("ann", "ann", "--client-secret", SECRET)).toContain(`${ANN} (submitter)`);

  const submitted = await on("ann", "submit", "--", "true");
  await cluster.nl(["user", "set", ANN, "--role", "viewer"]);

  expect(submitted).toMatchObject({ code: 0 });
  expect((await on("ann", "run", "--", "true")).stderr).toContain(`${ANN} (viewer) may not`);
});

// Only the cluster's owner may run a job without a sandbox.
test.concurrent.skipIf(isMissing("sandbox"))("a user runs a job with an upload", async () => {
  await logIn("bob", "bob", "--client-secret", SECRET);
  await Bun.write(lab.path("input", "note"), "hello\n");

  const ran = await on("bob", "run", "--upload", lab.path("input"), "--", "cat", "note");

  expect(ran).toMatchObject({ code: 0, stdout: "hello\n" });
});

test.concurrent("an unverified address and a missing client secret are rejected", async () => {
  const unverified = await logIn("eve", "eve", "--browser", "--client-secret", SECRET);

  expect(unverified).toContain(`has not verified the e-mail address ${ANN}`);
  expect(await logIn("eve", "eve")).toContain("set NL_CLIENT_SECRET");
});

test.concurrent("a second issuer's user has a prefix and never exceeds its highest role", async () => {
  const name = `ci:${ANN}`;
  expect(await logIn("ci", "ann", "--browser", "--issuer", "ci")).toContain(`${name} (operator)`);

  expect((await cluster.nl(["user", "set", name, "--role", "admin"])).code).toBe(0);

  const link = (await on("ci", "ui")).stdout.trim();
  const cookie = (await fetch(link, { redirect: "manual" })).headers.get("set-cookie") ?? "";
  const session = await fetch(new URL("/v1/whoami", link), { headers: { cookie } });
  expect(await session.json()).toMatchObject({ user: name, role: "operator" });
  for (const address of cluster.addresses) {
    const made = await on("ci", "token", "create", "--role", "admin", "--addr", address);
    expect(made.stderr).toContain(`${name} (operator) cannot create credentials`);
  }
});
