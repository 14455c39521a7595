import { afterAll, beforeAll, expect, test } from "bun:test";
import { appendFileSync, readFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { WatchEvent } from "../../engine/client/client.ts";
import { processDriver } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { program } from "./harness/program.ts";
import { runNl } from "./harness/run-nl.ts";
import { until } from "./harness/until.ts";

/** Three servers that run no jobs, and a worker whose standard error is discarded. */

const PLANTED = "hunter2";
const lab = new Lab();
const received: { readonly text: string }[] = [];
const receiver = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  async fetch(request) {
    received.push(JSON.parse(await request.text()));
    return new Response();
  },
});
let cluster: LocalCluster;
let workerAddress: string;
let worker: Bun.Subprocess;

const serve = (id: string) => cluster.serve(id, "--notify-host", "127.0.0.1");

/** As from an operator's machine, which has only a certificate. */
function remotely(...words: readonly string[]) {
  const file = (name: string) => `${cluster.clientDirectory}/${name}.pem`;
  const identity = { NL_CA: file("ca"), NL_CERT: file("client"), NL_KEY: file("client-key") };
  const env = { ...identity, NL_DATA_DIR: lab.path("operator"), NL_ADDR: cluster.addressOf("n1") };
  return cluster.nl(words, { env });
}

beforeAll(async () => {
  cluster = await LocalCluster.allocate(lab, "dev");
  await cluster.found();
  for (const id of cluster.nodeIds) serve(id);
  const client = cluster.client();
  const { token } = await until("the cluster accepts workers", async () =>
    value(await client.createJoinToken({ lifetimeMillis: 0, uses: 0, role: "worker" })),
  );
  workerAddress = `127.0.0.1:${cluster.portBase + 5}`;
  const addresses = ["--addr", `127.0.0.1:${cluster.portBase + 10}`, "--listen", workerAddress];
  const flags = ["--roles", "worker", "--driver", processDriver(), "--join", token, ...addresses];
  worker = Bun.spawn([...program("agent", "--dir", lab.path("w1"), ...flags)], {
    env: lab.env,
    stderr: "ignore",
  });
  await until("w1 is ready", async () =>
    value(await client.listNodes()).nodes.some(({ status }) => status === "ready"),
  );
});

afterAll(async () => {
  await receiver.stop();
  await lab.close();
});

test("nl node logs reads the log of any node, and names an unknown one", async () => {
  for (const id of ["n1", "n2", "w1"]) {
    const { stdout } = await remotely("node", "logs", id);

    expect(stdout.match(/INFO +serving node=\w+/g)).toEqual([`INFO  serving node=${id}`]);
  }
  expect(await remotely("node", "logs", "w9")).toMatchObject({ code: 3 });
});

test("on a joined machine, nl doctor finds its node and the cluster", async () => {
  const { stdout } = await runNl(["doctor"], {
    program: program(),
    env: lab.env,
    cwd: lab.directory,
  });

  expect(stdout).toContain(`w1 is running in ${lab.path("w1")}`);
  expect(stdout).toMatch(/space .* on the disk of w1: /);
  expect(stdout).toMatch(/"dev", led by \w+, \d servers?$/m);
});

test("given a worker's address, calls and watches continue with its servers", async () => {
  const { promise, resolve } = Promise.withResolvers<WatchEvent>();
  const rows = { jobs: false, nodes: true, status: true, jobId: "", finishedLimit: 0 };

  const status = await remotely("status", "--addr", workerAddress);
  const watching = cluster.client([workerAddress]).watch(rows, (event) => {
    if (event.kind !== "connecting") resolve(event);
  });

  expect(status).toMatchObject({ code: 0, stdout: expect.stringContaining("4 of 4 up") });
  expect(await promise).toMatchObject({ kind: "attached" });
  watching.stop();
});

test("nl status warns while no node can run a job", async () => {
  await remotely("drain", "w1", "--message", PLANTED);
  const drained = await remotely("status");
  await remotely("undrain", "w1");

  expect(drained.stderr).toMatch(/! no node can run a job: .*1 drained/);
  expect((await remotely("status")).stderr).not.toContain("no node can");
});

test("the receiver of node alerts must be allowed, and is notified of a dead node", async () => {
  const rejected = await remotely("notify", "nodes", "command");
  const set = await remotely("notify", "nodes", `${receiver.url}${PLANTED}`);
  await cluster.kill("n3");

  expect([rejected.code, set.code, set.stdout.includes(PLANTED)]).toEqual([2, 0, false]);
  expect(await until("the alert arrives", () => received[0] ?? null)).toMatchObject({
    event: "nodes.alerted",
    text: expect.stringContaining("dev: node n3: alert (down)"),
    nodes: [{ node: "n3", kind: "down", state: "firing" }],
  });
});

test("without a leader, nl status names the nodes that are down", async () => {
  await cluster.kill("n2");
  const client = cluster.client([cluster.addressOf("n1")]);
  await until("there is no leader", async () => value(await client.getStatus()).leaderId === "");

  const [status, listed] = await Promise.all([
    remotely("status"),
    remotely("node", "ls", "--stale"),
  ]);

  expect(status.stdout).toContain("2 of 4 up:");
  expect(status.stderr.match(/\w+(?= is down)/g)).toEqual(["n2", "n3"]);
  expect(listed.stderr).toContain("n2 is down: n1 cannot reach it");
});

test("one bundle covers the cluster, names the silent nodes, and has no secret", async () => {
  appendFileSync(lab.path("w1", "nl.log"), `{"message":"failed","detail":"${PLANTED}"}\n`);

  const { stderr } = await remotely("doctor", "--bundle", lab.path("bundle"));

  const text = readFileSync(lab.path("bundle"), "utf8");
  expect(text.match(/(?<=^== )\w+ of \w+/gm)).toEqual([
    "doctor of n1",
    "log of n1",
    "doctor of w1",
    "log of w1",
  ]);
  for (const report of [text, stderr])
    expect(report.match(/\w+(?= does not respond to n1)/g)).toEqual(["n2", "n3"]);
  expect(text).not.toMatch(new RegExp(`${PLANTED}|PRIVATE KEY`));
});

test("events survive a restart of all servers", async () => {
  const list = async () =>
    value(await cluster.client().listEvents({ limit: 0, nodeId: "" })).events;
  const before = await list();
  worker.kill("SIGKILL");

  await cluster.kill("n1");
  for (const id of cluster.nodeIds) serve(id);
  await until("n1 has caught up", async () => (await cluster.client().listNodes()).ok);

  expect(before.map(({ text }) => text)).toContain("n3 down: the leader cannot reach it");
  expect((await list()).slice(0, before.length)).toEqual(before);
});
