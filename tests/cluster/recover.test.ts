import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { nodeDirectory } from "../../cmd/data-root/cluster-file.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive } from "./harness/processes.ts";
import type { Outcome } from "./harness/run-nl.ts";
import { until } from "./harness/until.ts";

/** `nl cluster repair` and `recover` on real directories: inspect, refuse or repair (S15). */

const lab = new Lab();
let cluster: LocalCluster;
let known: readonly string[] = [];
/** A stopped follower that has lost its mark. */
let victim = "";

beforeAll(async () => {
  cluster = await LocalCluster.serving(lab, "dev");
  for (let at = 0; at < 3; at++) await cluster.nl(["submit", "--", "true"]);
  const leader = await cluster.leader();
  victim = cluster.nodeIds.find((id) => id !== leader) ?? "";
  // Queried directly, it responds once it has all acked writes.
  known = await jobIds([cluster.addressOf(victim)]);
});

afterAll(async () => {
  cluster.closeClients();
  await lab.close();
});

describe("while a healthy majority runs", () => {
  test("neither command touches a running node", async () => {
    for (const name of ["repair", "recover"]) {
      expectRejection(await tool(name, "-y"), /the node in .* is running \(pid \d+\)/);
    }
  });

  test("a stopped node is inspected but not changed", async () => {
    await end(victim);
    rmSync(join(nodeDirectory(cluster.root, victim), "mark"));

    const dryRun = await tool("repair", "--dry-run");
    const repaired = await tool("repair");
    const recovered = await tool("recover", "-y");

    expect(dryRun.code).toBe(0);
    expect(dryRun.stdout).toMatch(/^mark +missing +this node's term and vote/m);
    expect(dryRun.stderr).toMatch(/will not vote until a leader/);
    expectRejection(
      repaired,
      /a healthy majority is responding: n\d \(.*\), n\d \(.*\); nothing was changed/,
    );
    expectRejection(recovered, /a healthy majority is responding/);
  });
});

describe("when the other nodes are permanently lost", () => {
  test("a frozen node does not count as lost, because it may resume at any time", async () => {
    for (const id of others()) cluster.signal(id, "SIGSTOP");
    const recovered = await tool("recover", "-y");
    for (const id of others()) cluster.signal(id, "SIGCONT");

    expectRejection(recovered, /still running: n\d \(.*\), n\d \(.*\); nothing was changed/);
  });

  test("a node that is still running is named, and nothing is changed", async () => {
    const [first, second] = others();
    await end(first ?? "");

    // At first it still believes that it has a majority behind it.
    const rejected = await until(`${second} knows that it is alone`, async () => {
      const outcome = await tool("recover", "-y");
      return !/healthy majority/.test(outcome.stderr) && outcome;
    });
    await end(second ?? "");

    expectRejection(rejected, new RegExp(`still running: ${second} .*; nothing was changed`));
    // A longer log of an older term is a deposed leader's, and may lack later commits.
    expect(rejected.stderr).toContain("the node whose log ends in the highest term");
  });

  test("a node with data on this machine is not lost, because nl up would restart it", async () => {
    const bothHere = await tool("recover", "-y");
    const [first = "", second = ""] = others();
    rmSync(nodeDirectory(cluster.root, first), { recursive: true });
    const oneHere = await tool("recover", "-y");
    rmSync(nodeDirectory(cluster.root, second), { recursive: true });

    expectRejection(
      bothHere,
      /intact data of n\d \(.*\), n\d \(.*\) is on this machine; nothing was/,
    );
    expect(bothHere.stderr).toContain("start all of them");
    expectRejection(
      oneHere,
      new RegExp(`intact data of ${second} \\(.*\\) is on this machine; nothing`),
    );
    expect(oneHere.stderr).toContain("recover that node");
  });

  test("the data that would be lost is reported before any change", async () => {
    const recovery = await tool("recover");

    expect(recovery.code).toBe(1);
    expect(recovery.stderr).toMatch(
      /would continue alone .* 3 jobs\nits log is damaged: .* lost permanently/,
    );
    expect(recovery.stderr).toMatch(
      /a second cluster with the same name .*\n.*\nnothing was changed\n$/,
    );
  });

  test("a node continues alone with everything in its log", async () => {
    const recovered = await tool("recover", "-y");
    cluster.serve(victim);
    await until(`${victim} leads`, async () => (await fetchStatus(victim))?.leaderId === victim);
    const submitted = await cluster.nl(["submit", "-q", "--", "true"]);
    await until("nobody else is on record", async () => {
      const members = await memberIds(victim);
      if (String(members) === victim) return true;
      throw new Error(String(members));
    });

    expect(recovered.code).toBe(0);
    expect(recovered.stderr).toMatch(/is now the only voter, from term \d+;/);
    expect(submitted.code).toBe(0);
    known = [...known, submitted.stdout.trim()].sort();
    expect(await jobIds()).toEqual(known);
    expect((await fetchStatus(victim))?.warnings).toEqual([]);
  });

  test("a single node with a damaged log waits and reports it", async () => {
    await end(victim);
    rmSync(join(nodeDirectory(cluster.root, victim), "mark"));
    cluster.serve(victim);
    const waiting = await until("it answers", () => fetchStatus(victim));
    await end(victim);
    const repaired = await tool("repair");
    const recovered = await tool("recover", "-y");
    cluster.serve(victim);
    await until(
      `${victim} leads again`,
      async () => (await fetchStatus(victim))?.leaderId === victim,
    );

    expect(waiting.leaderId).toBe("");
    expect(waiting.warnings.join()).toMatch(/is damaged: waiting .* nl cluster recover --dir/);
    expect([repaired.code, recovered.code]).toEqual([0, 0]);
    expect(await jobIds()).toEqual(known);
  });
});

const others = (): readonly string[] => cluster.nodeIds.filter((id) => id !== victim);

const tool = (name: string, ...flags: readonly string[]): Promise<Outcome> =>
  cluster.nl(["cluster", name, "--dir", nodeDirectory(cluster.root, victim), ...flags]);

function expectRejection({ code, stderr }: Outcome, what: RegExp): void {
  expect(stderr).toMatch(what);
  expect(stderr).toMatch(/^error: .*\nhint: .*\ncode: refused\n$/m);
  expect(code).toBe(1);
}

async function end(id: string): Promise<void> {
  const pid = cluster.agentPid(id);
  cluster.signal(id, "SIGTERM");
  await until(`${id} has stopped`, () => !isAlive(pid));
}

async function fetchStatus(id: string) {
  const client = cluster.client([cluster.addressOf(id)]);
  const status = await client.getStatus();
  client.close();
  return status.ok ? status.value : null;
}

async function memberIds(id: string): Promise<readonly string[]> {
  const client = cluster.client([cluster.addressOf(id)]);
  const listed = await client.listMembers();
  client.close();
  return listed.ok ? listed.value.members.map(({ nodeId }) => nodeId) : [];
}

async function jobIds(addresses = cluster.addresses): Promise<readonly string[]> {
  const client = cluster.client(addresses);
  const ids = (await listAll(client)).map(({ id }) => id).sort();
  client.close();
  return ids;
}
