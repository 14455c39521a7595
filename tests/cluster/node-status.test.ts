import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { type Browser, chromium, type Page } from "playwright-core";
import { runInProcess } from "../../cmd/cli/testing/run-in-process.ts";
import {
  freePorts,
  LiveCluster,
  newJobId,
  specOf,
  value,
} from "../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import { NODE_STATUSES, type NodeStatus } from "../../engine/model/node/node-status.ts";
import { saveIdentity } from "../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../engine/security/certificates/certificates.ts";
import { frame } from "../../engine/ui/view/frame.ts";
import { lineText } from "../../engine/ui/view/line.ts";
import { createModel, reduce } from "../../engine/ui/view/model.ts";
import { INITIAL_UI } from "../../engine/ui/view/ui-state.ts";
import { MasterServiceClient, type WorkerInfo } from "../../proto/gen/compat/conductor.ts";
import {
  type GetClusterStatusResponse,
  SchedulerServiceClient,
} from "../../proto/gen/compat/nomad_lite.ts";
import { isMissing } from "../support/requirements.ts";
import { LiveWorkers } from "./harness/live-workers.ts";
import { until } from "./harness/until.ts";

/** One cluster with a node in every status. The screens are opened before any node has a problem. */

type Row = {
  readonly id: string;
  readonly status: NodeStatus;
  /** Part of the note in `nl status` and `nl node ls`. */
  readonly note?: string;
  /** Absent if Conductor does not list it as a worker. */
  readonly conductor?: string;
  readonly isAlive: boolean;
  readonly alerts?: true;
};

const UNUSABLE = { conductor: "suspected", alerts: true } as const;

const ROWS: readonly Row[] = [
  { id: "n4", status: "down", note: "n4 is down", conductor: "failed", isAlive: false },
  { id: "w1", status: "suspect", note: "w1 is suspect: its agent", isAlive: false, ...UNUSABLE },
  { id: "n2", status: "no driver", note: "n2 has no driver", isAlive: true, ...UNUSABLE },
  { id: "w2", status: "disk full", note: "w2 reports disk full", isAlive: true, ...UNUSABLE },
  {
    id: "w3",
    status: "failing",
    note: "of test failed in a row",
    conductor: "active",
    isAlive: true,
    alerts: true,
  },
  { id: "w4", status: "joining", note: "w4 is joining", conductor: "suspected", isAlive: true },
  {
    id: "w5",
    status: "draining",
    note: "w5 is draining, deadline in",
    conductor: "failed",
    isAlive: true,
  },
  { id: "w6", status: "drained", note: "ago): new kernel", conductor: "failed", isAlive: true },
  { id: "w7", status: "ready", conductor: "active", isAlive: true },
  { id: "n3", status: "server only", isAlive: true },
  { id: "w8", status: "retired", conductor: "failed", isAlive: false },
];

const directory = mkdtempSync(join(tmpdir(), "nl-status-"));
const hasNoBrowser = isMissing("chromium");
const model = createModel(Date.now());
const closers: (() => unknown)[] = [];
let cluster: LiveCluster;
let client: GrpcClient;
let browser: Browser;
let page: Page;
let web: string;
let compat: string;

beforeAll(async () => {
  const [plainPort = 0] = await freePorts(1);
  compat = `127.0.0.1:${plainPort}`;
  const clients = ["conductor", "nomad-lite"] as const;
  cluster = await LiveCluster.start(4, {
    tickMillis: 200,
    // A stopped worker stays suspect.
    node: { lostMillis: 600_000 },
    compat: [{ clients, plainPort, role: "viewer" }],
    serversOnly: ["n3"],
  });
  client = await cluster.client({ addresses: cluster.addresses.slice(0, 1) });
  // The surfaces are read from n1, which learns each status from another server.
  if ((await cluster.leader()).id !== "n3") value(await client.transferLeader("n3"));
  const workers = await LiveWorkers.create(client, directory);
  closers.push(() => workers.stop());
  for (const id of ["w1", "w2", "w3", "w5", "w6", "w7", "w8"]) await workers.start(id);
  await openScreens();
  await causeProblems(workers);
});

afterAll(async () => {
  for (const close of closers) await close();
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

async function openScreens(): Promise<void> {
  const user = { user: "alice", role: "admin", now: Date.now() as UnixMillis } as const;
  const leaf = value(await issueClientCertificate(cluster.authority, user));
  const identity = { ...leaf, caPem: cluster.authority.certificatePem };
  value(await saveIdentity(join(directory, "client"), "client", identity));
  web = value(await client.getStatus()).webAddress;
  const rows = { jobs: false, nodes: true, status: true, jobId: "", finishedLimit: 0 };
  const watching = client.watch(rows, (event) => reduce(model, event, Date.now()));
  closers.push(() => watching.stop());
  await until("the workers are ready", () => topRow("w8").includes("ready"));
  if (hasNoBrowser) return;
  const args = ["--disable-background-networking", "--disable-component-update"];
  browser = await chromium.launch({ executablePath: Bun.which("chromium") ?? "", args });
  closers.unshift(() => browser.close());
  page = await signedIn(client);
}

async function signedIn(user: GrpcClient): Promise<Page> {
  const opened = await (await browser.newContext()).newPage();
  await opened.goto(value(await user.createLogin()).url);
  await opened.getByRole("link", { name: "Cluster", exact: true }).click();
  await opened.getByRole("table", { name: "Nodes" }).waitFor();
  return opened;
}

async function causeProblems(workers: LiveWorkers): Promise<void> {
  const submit = async (change: object) =>
    value(await client.submitJob({ jobId: newJobId(), spec: { ...specOf("hold"), ...change } }));
  const drain = async (nodeId: string) =>
    value(await client.drainNode({ nodeId, deadlineMillis: 3_600_000, message: "new kernel" }));
  await workers.stopOne("w1");
  workers.fullDisks.add("w2");
  await workers.join("w4");
  await submit({ require: ["node=w5"] });
  await until("w5 runs a job", () => workers.host("w5").running.length > 0);
  for (const id of ["w5", "w6", "w8"]) await drain(id);
  await until("w8 is drained", () => topRow("w8").includes("drained"));
  await workers.stopOne("w8");
  Object.assign(workers.host("w3"), { runMillis: 5, exitCode: 1 });
  workers.host("w7").runMillis = 100;
  await submit({
    require: ["live-worker"],
    array: { count: 60, maxParallel: 0, items: [], only: [] },
  });
  // The last replies of n4 can count as contact for a few seconds, which pass while n2 waits.
  await cluster.stopNode("n4" as NodeId);
  cluster.nodes[1]?.tasks.disconnect();
  await until("every node has its status", async () => {
    const { nodes } = value(await client.listNodes());
    return ROWS.every(({ id, status }) =>
      nodes.some((one) => one.id === id && one.status === status),
    );
  });
}

function topRow(id: string): string {
  const size = { columns: 80, rows: 60 };
  const lines = frame({ model, ui: { ...INITIAL_UI, size }, size, now: Date.now() }).map(lineText);
  return lines.find((line) => line.startsWith(`${id} `, 3) && !line.startsWith("!")) ?? "";
}

const nl = (...words: readonly string[]) =>
  runInProcess(["-a", cluster.addresses[0] ?? "", "--data", directory, ...words]);

const metrics = async (): Promise<string> => (await fetch(`${web}/metrics`)).text();

function conductorWorkers(): Promise<readonly WorkerInfo[]> {
  const master = new MasterServiceClient(compat, credentials.createInsecure());
  return new Promise<readonly WorkerInfo[]>((resolve, reject) =>
    master.listWorkers({ statusFilter: "" }, (error, found) =>
      error ? reject(error) : resolve(found.workers),
    ),
  ).finally(() => master.close());
}

function nomadStatus(): Promise<GetClusterStatusResponse> {
  const scheduler = new SchedulerServiceClient(compat, credentials.createInsecure());
  return new Promise<GetClusterStatusResponse>((resolve, reject) =>
    scheduler.getClusterStatus({}, (error, found) => (error ? reject(error) : resolve(found))),
  ).finally(() => scheduler.close());
}

test("the table has every status", () => {
  // Only a personal worker can be offline; personal-trust.test.ts has one.
  expect(ROWS.map(({ status }) => status)).toEqual(
    NODE_STATUSES.filter((one) => one !== "offline"),
  );
});

describe.each([...ROWS])("a node that is $status", (row) => {
  const { id, status, note, conductor, isAlive, alerts = false } = row;

  test("has that status in an open nl top", async () => {
    expect(await until(`${id} is ${status}`, () => topRow(id).includes(` ${status} `))).toBe(true);
  });

  test("has it in nl node ls, its JSON and nl status", async () => {
    const [table, json, summary] = [
      await nl("node", "ls"),
      await nl("node", "ls", "-o", "json"),
      await nl("status"),
    ];

    expect(table.out).toMatch(new RegExp(`^${id} +${status} `, "m"));
    expect(JSON.parse(json.out)).toContainEqual(expect.objectContaining({ id, status }));
    for (const { err } of [table, summary]) expect(err).toContain(note ?? "");
    if (note === undefined) expect(summary.err).not.toContain(`! ${id} `);
    if (isAlive) expect(summary.out).toMatch(new RegExp(`^nodes .*\\d ${status}(,|$)`, "m"));
  });

  test("has it in the metrics, and raises the alert only if it cannot be used", async () => {
    const rules = readFileSync(
      join(import.meta.dir, "../../scripts/monitoring/alerts.yml"),
      "utf8",
    );
    const alerting = /nl_node_status\{status=~"(.*?)"/.exec(rules)?.[1]?.split("|");

    expect(await metrics()).toContain(`nl_node_status{node="${id}",status="${status}"} 1\n`);
    expect(alerting?.includes(status)).toBe(alerts);
  });

  test("has the closest state in the compatibility APIs", async () => {
    const { rpcAddress } = model.nodes.get(id) ?? {};

    expect((await conductorWorkers()).find((one) => one.id === id)?.status).toBe(conductor);
    expect((await nomadStatus()).nodes.find(({ address }) => address === rpcAddress)?.isAlive).toBe(
      isAlive,
    );
  });

  test.skipIf(hasNoBrowser)("has it in an open dashboard", async () => {
    await page.getByLabel("Filter").fill(id);
    const cell = page
      .getByRole("table", { name: "Nodes" })
      .getByRole("row")
      .filter({ has: page.getByRole("link", { name: id, exact: true }) })
      .getByRole("cell", { name: status, exact: true });

    await cell.waitFor();
    expect(await cell.count()).toBe(1);
  });
});

test("only nodes that can start jobs are counted as ready, and a suspect one is not up", async () => {
  const summary = await nl("status");

  expect(await metrics()).toContain('nl_workers{state="ready"} 3\n');
  expect(await (await fetch(`${web}/failover/status`)).json()).toMatchObject({
    active_workers: ["n1", "w3", "w7"],
    failed_workers: ["n4"],
  });
  expect([summary.code, /\d+ of \d+ up/.exec(summary.out)?.[0]]).toEqual([1, "9 of 11 up"]);
  expect(summary.err).toContain("! 3 of 4 servers up on one machine, can lose none");
});

test.skipIf(hasNoBrowser)("the dashboard offers a viewer no action on a node", async () => {
  const addresses = cluster.addresses.slice(0, 1);
  const viewing = await signedIn(await cluster.client({ addresses, user: "vera", role: "viewer" }));
  await viewing.getByText("vera (viewer)").waitFor();
  await page.getByLabel("Filter").fill("");

  const buttons = (one: Page) =>
    one.getByRole("table", { name: "Nodes" }).getByRole("button").count();
  expect(await buttons(viewing)).toBe(0);
  expect(await buttons(page)).toBeGreaterThan(9);
});

test("nl undrain clears the failures of a node, and an open screen shows that", async () => {
  const cleared = await nl("undrain", "w3");

  expect(cleared.code).toBe(0);
  await until("w3 is ready", () => topRow("w3").includes(" ready "));
  expect((await nl("undrain", "w3")).code).not.toBe(0);
});

test("cleared failures do not return with the next leader", async () => {
  value(await client.transferLeader("n1"));

  const { nodes } = value(await client.listNodes());

  expect(nodes.find(({ id }) => id === "w3")?.status).toBe("ready");
});
