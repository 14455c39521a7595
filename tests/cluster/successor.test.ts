import { afterEach, beforeEach, expect, test } from "bun:test";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { nodeDirectory } from "../../cmd/data-root/cluster-file.ts";
import type { NodeId, PeerId, UnixMillis } from "../../engine/model/ids.ts";
import { recoverNode } from "../../engine/offline/recover-node.ts";
import { openStoppedNode } from "../../engine/offline/stopped-node.ts";
import { type JoiningAgent, startJoining } from "./harness/joining-agent.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/**
 * n1 and n2 are the first machine, and have a quorum. Only they run jobs: a schedule that adds a
 * row to a file every second. n3 is the second machine. A stopped n3 looks like a partition.
 */

/** More rows than there are seconds before a server yields. */
const ROWS_AWAITED = 6;
const FIRST_MACHINE = ["n1", "n2"];

let lab: Lab;
let cluster: LocalCluster;

beforeEach(async () => {
  lab = new Lab();
  cluster = await LocalCluster.allocate(lab, "first");
  await cluster.found();
  renameSync(nodeDirectory(cluster.root, "n3"), lab.path("n3"));
  const file = JSON.parse(readFileSync(cluster.clusterFile, "utf8"));
  const nodes = file.nodes.slice(0, 2);
  writeFileSync(cluster.clusterFile, JSON.stringify({ ...file, nodes, driver: "plain" }));
  writeFileSync(lab.path("rows"), "");
  Bun.spawnSync(["chmod", "666", lab.path("rows")]);
  const second = startJoining(lab, lab.path("n3"));
  await succeeds("up");
  const run = `echo "$NL_SCHEDULED_AT" >>${lab.path("rows")}`;
  const schedules = { rows: { every: "1s", overlap: "allow", driver: "plain", run } };
  writeFileSync(lab.path("rows.yaml"), JSON.stringify({ schedules }));
  await succeeds("apply", "-f", lab.path("rows.yaml"));
  await moreRows(1);
  await stop(second);
});

afterEach(async () => {
  cluster.closeClients();
  await lab.close();
});

test("a cluster that ran during a mistaken recovery misses no row, also after a restart", async () => {
  const opened = openStoppedNode(lab.path("n3"), { nodeId: "n3" as NodeId, peerId: 3 as PeerId });
  if (!opened.ok) throw new Error(opened.error.detail);
  const recovered = recoverNode(opened.value, Date.now() as UnixMillis, "mistaken");
  expect([recovered.ok, opened.value.log.close().ok]).toEqual([true, true]);

  await moreRows(2);
  // The partition ends while the first machine restarts, so it has never seen the other copy.
  await cutPower();
  await serving(lab.path("n3"));
  await succeeds("up");

  await expectEveryRow();
  expect((await cluster.nl(["status"])).stderr).toContain("another copy of this cluster");
});

test("a machine continues next to a test restore, and adds no row next to its successor", async () => {
  const passphrase = ["--passphrase-file", lab.path("passphrase")];
  writeFileSync(lab.path("passphrase"), "correct horse battery staple");
  await succeeds("snapshot", "save", lab.path("backup"), ...passphrase);
  await cutPower();
  const n3 = ["--node", `n3=127.0.0.1:${cluster.portBase + 2}`, "--dir", lab.path("restored")];
  await succeeds("snapshot", "restore", lab.path("backup"), ...n3, ...passphrase);
  const restored = await serving(lab.path("restored", "n3"));
  await succeeds("up");
  await expectEveryRow();
  await stop(restored);

  await cutPower();
  const before = await rowsOnceQuiet();
  await succeeds("cluster", "recover", "--yes", "--dir", lab.path("n3"));
  const successor = await serving(lab.path("n3"));
  const boot = await cluster.nl(["up"]);
  await until("no process of the first machine runs", () => cluster.processes().length === 0);
  await stop(successor);
  const alone = startJoining(lab, nodeDirectory(cluster.root, "n1"));

  expect(rows()).toEqual(before);
  expect(boot.code).toBe(1);
  expect(boot.stderr).toMatch(/recovered\s+on\s+n3/);
  expect(boot.stderr).not.toContain("nl up again");
  expect(await alone.exited).toBe(78);
  expect(alone.output()).toContain("recovered on n3");

  await succeeds("cluster", "recover", "--yes", "--dir", nodeDirectory(cluster.root, "n1"));
  await succeeds("up");
  await moreRows(1);
});

async function succeeds(...words: readonly string[]): Promise<void> {
  expect(await cluster.nl(words)).toMatchObject({ code: 0 });
}

const rows = (): readonly number[] =>
  readFileSync(lab.path("rows"), "utf8").split("\n").filter(Boolean).map(Date.parse);

async function moreRows(count: number): Promise<void> {
  const wanted = rows().length + count;
  await until(`${count} more rows`, () => rows().length >= wanted);
}

async function expectEveryRow(): Promise<void> {
  const from = Math.ceil(Date.now() / 1000) + 1;
  const wanted = Array.from({ length: ROWS_AWAITED }, (_, at) => from + at);
  const seconds = () => rows().map((millis) => Math.floor(millis / 1000));
  await until("every second has its row", () => wanted.every((one) => seconds().includes(one)));
  expect(FIRST_MACHINE.filter(cluster.isUp)).toEqual(FIRST_MACHINE);
}

/** A task that was starting may outlive its machine's agents. */
async function rowsOnceQuiet(): Promise<readonly number[]> {
  await until("the last row is old", () => Date.now() - Math.max(...rows()) > 3_000);
  return rows();
}

async function cutPower(): Promise<void> {
  const pids = cluster.processes();
  for (const pid of pids) process.kill(pid, "SIGKILL");
  await until("the first machine is off", () => cluster.processes().length === 0);
}

async function serving(directory: string): Promise<JoiningAgent> {
  const agent = startJoining(lab, directory);
  await until(`${directory} serves`, () => agent.output().includes("serving"));
  return agent;
}

async function stop({ pid, exited }: JoiningAgent): Promise<void> {
  process.kill(pid, "SIGTERM");
  await exited;
}
