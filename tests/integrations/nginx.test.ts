import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtemp, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Browser, chromium } from "playwright-core";
import { freePorts, LiveCluster, value } from "../../engine/api/testing/live-cluster.ts";
import type { JobId, NodeId, UnixMillis } from "../../engine/model/ids.ts";
import { issueNodeCertificate } from "../../engine/security/certificates/certificates.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing, toolPath } from "../support/requirements.ts";

/** The dashboard in Chromium behind nginx, which is configured with the manual's own example. */

const manual = await Bun.file(join(import.meta.dir, "../../cmd/help/dashboard.md")).text();
const QUIET = ["--no-first-run", "--disable-background-networking", "--disable-component-update"];

/** Starting Chromium and bundling the dashboard take most of a minute on a busy machine. */
const STEP_MILLIS = 120_000;

let directory = "";
let cluster: LiveCluster;
let nginx: Bun.Subprocess;
let browser: Browser;
let base = "";
/** A second proxy, in front of the first server's loopback port. */
let local = "";

async function startNginx(port: number, localPort: number): Promise<void> {
  const client = await cluster.client({ addresses: cluster.addresses.slice(0, 1) });
  const { nodes } = value(await client.listNodes());
  const { webAddress } = value(await client.getStatus());
  const names = { nodeId: "proxy" as NodeId, addresses: [], now: Date.now() as UnixMillis };
  const { certificatePem, keyPem } = value(await issueNodeCertificate(cluster.authority, names));
  const example = (/^upstream nl \{[^`]*/m.exec(manual)?.[0] ?? "")
    .replace(/(?: {2}server 10\..*\n)+/, nodes.map((one) => `server ${one.httpAddress};`).join(""))
    .replace("443", `127.0.0.1:${port}`)
    .replaceAll("/etc/nginx", directory);
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const files = {
    "fullchain.pem": certificatePem,
    "privkey.pem": keyPem,
    "nl-ca.pem": cluster.authority.certificatePem,
    "nginx.conf": `daemon off; master_process off; pid nginx.pid; events {}
      http { access_log off; ${temporary.map((kind) => `${kind}_temp_path ${kind};`).join(" ")}
        ${example}
        server { listen 127.0.0.1:${localPort}; location /nl/ { proxy_pass ${webAddress}/; } } }`,
  };
  for (const [name, text] of Object.entries(files)) await Bun.write(join(directory, name), text);
  nginx = Bun.spawn([toolPath("nginx"), "-p", directory, "-c", "nginx.conf", "-e", "stderr"]);
  while (nginx.exitCode === null && !(await isListening(port))) await Bun.sleep(10);
}

const isListening = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => {
      socket.destroy();
      resolve(true);
    }).on("error", () => resolve(false));
  });

async function loginLink(address: string): Promise<string> {
  const client = await cluster.client({ addresses: [address] });
  return value(await client.createLogin()).url;
}

describe.skipIf(isMissing("nginx", "chromium"))("behind nginx, under a path prefix", () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "nl-nginx-"));
    const [port = 0, localPort = 0] = await freePorts(2);
    base = `https://127.0.0.1:${port}/nl`;
    local = `http://127.0.0.1:${localPort}/nl`;
    cluster = await LiveCluster.start(2, { tickMillis: 50, node: { proxyUrl: base } });
    await cluster.leader();
    await startNginx(port, localPort);
    browser = await chromium.launch({ executablePath: toolPath("chromium"), args: QUIET });
  });
  afterAll(async () => {
    await browser?.close();
    nginx?.kill();
    await cluster?.stop();
    await rm(directory, { recursive: true });
  });

  test("a user logs in, submits a job and follows it, without leaving the prefix", async () => {
    const page = await browser.newPage({ ignoreHTTPSErrors: true });
    page.setDefaultTimeout(STEP_MILLIS);
    const wrong: string[] = [];
    page.on("response", (response) => {
      const url = response.url();
      if (!url.startsWith(`${base}/`) || response.status() >= 400) wrong.push(url);
    });

    await page.goto(await loginLink(cluster.addresses[0] ?? ""));
    await page.getByRole("link", { name: "Submit", exact: true }).click();
    await page.getByLabel("Shell command").fill("hold");
    await page.getByRole("button", { name: "Submit", exact: true }).click();
    await page.waitForURL(`${base}/jobs/*`);
    await page.reload();
    await page.getByText("running").first().waitFor();
    await until("the task runs", () => cluster.nodes.some(({ tasks }) => tasks.running.length > 0));
    for (const { tasks } of cluster.nodes) {
      for (const id of tasks.running) tasks.write(id, "while it runs\n");
    }
    await page.locator(".lines").getByText("while it runs").waitFor();
    const client = await cluster.client();
    value(await client.cancelJob(page.url().split("/").at(-1) as JobId));

    await page.getByText("cancelled").first().waitFor();
    const links = await page.locator("a[href^='/']").all();
    const paths = await Promise.all(links.map((link) => link.getAttribute("href")));
    expect(paths.filter((path) => !path?.startsWith("/nl/"))).toEqual([]);
    await page.getByRole("definition").getByRole("link").click();
    await page.waitForURL(`${base}/nodes/*`);
    await page.reload();
    await page.getByRole("region", { name: "Gantt chart" }).waitFor();
    expect(wrong).toEqual([]);
    expect(await page.context().cookies()).toMatchObject([{ path: "/nl/", secure: true }]);
  });

  test("a login link works once, whichever server created it", async () => {
    const tls = { ca: cluster.authority.certificatePem };
    const hasSession = async (url: string): Promise<boolean> =>
      (await fetch(url, { redirect: "manual", tls })).headers.has("set-cookie");

    for (const address of [...cluster.addresses, ...cluster.addresses.toReversed()]) {
      const url = await loginLink(address);
      expect([await hasSession(url), await hasSession(url)]).toEqual([true, false]);
    }
  });

  test("the loopback port accepts the public origin only, and hides the metrics", async () => {
    const client = await cluster.client();
    const { token } = value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 }));
    const submit = async (origin: string): Promise<number> => {
      const headers = { origin, authorization: `Bearer ${token}` };
      const body = JSON.stringify({ command: ["echo"] });
      return (await fetch(`${local}/v1/jobs`, { method: "POST", headers, body })).status;
    };

    expect(await submit(new URL(base).origin)).toBe(201);
    expect(await submit("https://127.0.0.1:1")).toBe(403);
    expect((await fetch(`${local}/metrics`)).status).toBe(401);
  });
});
