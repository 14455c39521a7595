import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { newJob } from "./harness/jobs.ts";
import { type JoiningAgent, startJoining } from "./harness/joining-agent.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { send } from "./harness/processes.ts";
import { until } from "./harness/until.ts";

/** A cluster that starts with one server: `nl cluster init`, join tokens and whom they admit. */

const HTTP_OFFSET = 10;

const lab = new Lab();
let cluster: LocalCluster;
let client: GrpcClient;
/** Keyed by data directory. */
const agents = new Map<string, JoiningAgent>();

beforeAll(async () => {
  cluster = await LocalCluster.allocate(lab, "made");
  const init = ["cluster", "init", "--dir", cluster.root, "--listen", addressAt(0)];
  expect(await cluster.nl(init)).toMatchObject({ code: 0 });
  start(`${cluster.root}/n1`, []);
  client = cluster.client([0, 1, 2].map(addressAt));
  await until("n1 leads", async () => (await rolesOf())["n1"] === "leader");
});

afterAll(() => lab.close());

describe("a rejected token gives a message and an exit code, and leaves no files", () => {
  test("no token at all", async () => {
    expect(await joinRejection("nonsense")).toEqual([2, "invalid join token"]);
  });

  test("one that was revoked", async () => {
    const token = await tokenFor({ uses: 1 });
    expect((await cli("cluster", "join", "--revoke", token)).code).toBe(0);
    expect(await joinRejection(token)).toEqual([6, "this join token was revoked"]);
  });

  test("one that has expired", async () => {
    const token = await tokenFor({ lifetimeMillis: 1 });
    expect(await joinRejection(token)).toEqual([6, "this join token has expired"]);
  });

  test("one with a wrong secret", async () => {
    const [id = "", secret = "", print = ""] = (await tokenFor({})).split(".");
    const wrong = [id, secret.replace(/^./, (first) => (first === "0" ? "1" : "0")), print];
    expect(await joinRejection(wrong.join("."))).toEqual([6, "unknown join token"]);
  });

  test("one of another cluster", async () => {
    const [id = "", secret = "", print = ""] = (await tokenFor({})).split(".");
    const foreign = [id, secret, print.replace(/^./, (first) => (first === "A" ? "B" : "A"))];
    const [code, sentence] = await joinRejection(foreign.join("."));
    expect(code).toBe(6);
    expect(sentence).toContain("belongs to a different cluster than the token");
  });
});

describe("a directory that a node cannot join with", () => {
  test("one that contains a node of another cluster does not start that node", async () => {
    const other = lab.path("other");
    const made = await cluster.nl(["cluster", "init", "--dir", other, "--listen", addressAt(5)]);
    expect(made.code).toBe(0);
    const words = ["agent", "--dir", `${other}/n1`, ...joinFlags(await tokenFor({}), 4)];

    const { code, stderr } = await cluster.nl(words);

    expect(stderr).toMatch(
      /^error: .* contains node n1 of cluster \S+, but the token is for another cluster/,
    );
    expect(code).toBe(1);
  });
});

describe("a rejected join costs neither the token nor a row in the node list", () => {
  test.each([
    ["worker", [], "this token is for a worker node"],
    ["server", ["--roles", "worker"], "this token is for a server"],
    ["server", ["--bind", "203.0.113.9"], "the address is not on this machine"],
  ] as const)("a %s token with %j", async (role, flags, cause) => {
    const token = await tokenFor({ role });
    const words = ["agent", "--dir", lab.path("rejected"), ...joinFlags(token, 4), ...flags];

    const outcomes = [await cluster.nl(words), await cluster.nl(words)];

    const rejected = { code: 1, stderr: expect.stringContaining(cause) };
    expect(outcomes).toHaveLength(2);
    for (const outcome of outcomes) expect(outcome).toMatchObject(rejected);
    expect(Object.keys(await rolesOf())).toEqual(["n1"]);
  });
});

describe("two more servers", () => {
  test("one joins and votes; its token cannot be used again", async () => {
    const token = await tokenFor({ uses: 1 });
    start(lab.path("n2"), joinFlags(token, 1));
    await until("n2 votes", async () => (await rolesOf())["n2"] === "voter");

    expect(await joinRejection(token)).toEqual([6, "this join token has already been used"]);
  });

  test("the secret of its token is no longer in the process list", () => {
    const words = readFileSync(`/proc/${agents.get(lab.path("n2"))?.pid}/cmdline`, "utf8");

    expect(words).toMatch(/--join\0\w{8}\.0{40}\./);
  });

  test("one that could not listen on its address joins with another", async () => {
    const token = await tokenFor({ uses: 1 });
    const words = ["agent", "--dir", lab.path("n3"), ...joinFlags(token, 1), "--learner"];
    expect(await cluster.nl(words)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("it is in use by another process"),
    });
    expect(Object.keys(await rolesOf())).toEqual(["n1", "n2"]);

    start(lab.path("n3"), [...joinFlags(token, 2), "--learner"]);

    await until("n3 has caught up as a learner", async () => {
      const listed = await client.listMembers();
      const n3 = listed.ok ? listed.value.members.find(({ nodeId }) => nodeId === "n3") : undefined;
      return n3?.role === "learner" && n3.known && n3.matchIndex > 0 && n3.lag === 0;
    });
  });

  test("a learner stays one until it is promoted", async () => {
    await triggerLeaderWork();
    expect(await rolesOf()).toMatchObject({ n2: "voter", n3: "learner" });

    expect((await cli("cluster", "promote", "n3", "--timeout", "20s")).code).toBe(0);
    expect(await rolesOf()).toMatchObject({ n2: "voter", n3: "voter" });
  });
});

describe("three servers that all restart at new addresses", () => {
  test("find each other through --addr", async () => {
    for (const { pid } of agents.values()) send(pid, "SIGTERM");
    await Promise.all([...agents.values()].map(({ exited }) => exited));

    const addresses = [3, 4, 5].map(addressAt);
    for (const [at, directory] of [...agents.keys()].entries()) {
      start(directory, ["--listen", addressAt(3 + at), "--addr", addresses.join()]);
    }
    client = cluster.client(addresses);

    await until("the table says where they are now", async () => {
      const listed = await client.listMembers();
      const members = listed.ok ? listed.value.members : [];
      return String(members.map(({ rpcAddress }) => rpcAddress)) === String(addresses);
    });
    expect(await client.submitJob(newJob({ run: "true" }))).toMatchObject({ ok: true });
  });
});

function start(directory: string, flags: readonly string[]): void {
  agents.set(directory, startJoining(lab, directory, flags));
}

/** Changes a node record so that the leader runs pending work, and waits for that to commit. */
async function triggerLeaderWork(): Promise<void> {
  const drain = await client.drainNode({ nodeId: "n2", deadlineMillis: 60_000, message: "" });
  const undrain = await client.undrainNode("n2");
  expect([drain.ok, undrain.ok]).toEqual([true, true]);
  for (let i = 0; i < 5; i++) {
    expect(await client.submitJob(newJob({ run: "true" }))).toMatchObject({ ok: true });
  }
}

const addressAt = (at: number): string => `127.0.0.1:${cluster.portBase + at}`;

const cli = (...words: readonly string[]) =>
  cluster.nl(["-a", addressAt(0), "--data", cluster.root, ...words]);

const joinFlags = (token: string, at: number): readonly string[] => [
  ...["--join", token, "--addr", addressAt(HTTP_OFFSET), "--listen", addressAt(at)],
];

async function tokenFor(options: {
  uses?: number;
  lifetimeMillis?: number;
  role?: "server" | "worker";
}): Promise<string> {
  const made = await client.createJoinToken({ lifetimeMillis: 0, uses: 1, ...options });
  if (!made.ok) throw new Error(made.error.message);
  return made.value.token;
}

/** The exit code and message of a join that must leave no files behind. */
async function joinRejection(token: string): Promise<readonly [number, string]> {
  const before = readdirSync(lab.directory);
  const words = ["agent", "--dir", lab.path("refused"), ...joinFlags(token, 4)];
  const { code, stderr } = await cluster.nl(words);
  expect(readdirSync(lab.directory)).toEqual(before);
  const [sentence = ""] = stderr.split("\n");
  return [code, sentence.replace(/^error: /, "").replace(/: .*/, "")];
}

async function rolesOf(): Promise<Readonly<Record<string, string>>> {
  const listed = await client.listMembers();
  if (!listed.ok) throw new Error(listed.error.message);
  return Object.fromEntries(listed.value.members.map(({ nodeId, role }) => [nodeId, role]));
}
