import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";
import { scheduleOf } from "../testing/user-objects.ts";

/** Permissions to set, use and list a secret, and what a starting job receives. */

let cluster: LiveCluster;
let alice: GrpcClient;
let bob: GrpcClient;
let admin: GrpcClient;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  alice = await cluster.client({ user: "alice", role: "submitter" });
  bob = await cluster.client({ user: "bob", role: "submitter" });
  admin = await cluster.client({ user: "root", role: "admin" });
});
afterAll(() => cluster.stop());

const set = (client: GrpcClient, name: string, text: string, users: readonly string[] = []) =>
  client.setSecret({ name, value: Buffer.from(text), users });

const wanting = (name: string, ...command: string[]): JobSpec => ({
  ...specOf(...command),
  secrets: [{ name, variable: "" }],
});

const submit = (client: GrpcClient, spec: JobSpec) => client.submitJob({ jobId: newJobId(), spec });

/** The secrets that the task host received for the job's first attempt. */
async function given(client: GrpcClient, spec: JobSpec) {
  const { jobId } = value(await submit(client, spec));
  value(await client.waitJob(jobId, new AbortController().signal));
  return cluster.nodes[0]?.tasks.secretsOf(jobId);
}

describe("a secret", () => {
  test("is available to jobs of its users and administrators; others are rejected", async () => {
    value(await set(alice, "db", "hunter2"));

    const opened = [{ kind: "open", name: "db", value: Buffer.from("hunter2") }] as const;
    expect(await given(alice, wanting("db", "echo"))).toEqual(opened);
    expect(await given(admin, wanting("db", "echo"))).toEqual(opened);
    expect(await submit(bob, wanting("db", "echo"))).toMatchObject({
      ok: false,
      error: { code: "forbidden", message: "your jobs are not allowed to use secret db" },
    });
    expect(await submit(alice, wanting("none", "echo"))).toMatchObject({
      ok: false,
      error: { code: "not_found", message: "secret none not found" },
    });
  });

  test("is listed for its owner and users, without its value", async () => {
    value(await set(alice, "mine", "hunter2"));
    value(await set(alice, "ours", "hunter2", ["alice", "bob"]));

    const redactJob = async (client: GrpcClient) => value(await client.listSecrets()).secrets;

    expect((await redactJob(bob)).map(({ name }) => name)).toEqual(["ours"]);
    expect((await redactJob(admin)).map(({ name }) => name)).toContain("mine");
    expect(JSON.stringify(await redactJob(admin))).not.toContain("hunter2");
    expect(await set(bob, "ours", "his")).toMatchObject({
      ok: false,
      error: { code: "forbidden" },
    });
    expect((await bob.removeSecret("ours")).ok).toBe(false);
  });

  test("must have a valid name, size and user list", async () => {
    const codes = [
      await set(alice, "../db", "x"),
      await set(alice, "db", ""),
      await set(alice, "db", "x".repeat(64 * 1024 + 1)),
      await set(alice, "db", "x", ["Al ice"]),
    ].map((answer) => (answer.ok ? "" : answer.error.code));

    expect(codes).toEqual([
      "invalid_argument",
      "invalid_argument",
      "too_large",
      "invalid_argument",
    ]);
    expect((await set(alice, "large", "x".repeat(64 * 1024))).ok).toBe(true);
  });

  test("is withheld, with a reason, if access is revoked before the job starts", async () => {
    value(await set(alice, "late", "hunter2"));
    const node = cluster.nodes[0]?.id ?? "";
    value(await admin.drainNode({ nodeId: node, deadlineMillis: 60_000, message: "" }));
    const { jobId } = value(await submit(alice, wanting("late", "echo")));

    value(await set(alice, "late", "hunter2", ["bob"]));
    value(await admin.undrainNode(node));
    value(await alice.waitJob(jobId, new AbortController().signal));

    const why = "access to secret late was revoked";
    expect(cluster.nodes[0]?.tasks.secretsOf(jobId)).toEqual([
      { kind: "refused", name: "late", why },
    ]);
  });
});

describe("the name of a secret", () => {
  const listed = async (name: string) =>
    value(await admin.listSecrets()).secrets.find((one) => one.name === name);

  test("that a user took first gets an administrator's value only with a list of users", async () => {
    const weaker = await cluster.client({ user: "root", role: "submitter" });
    for (const [name, first] of Object.entries({ taken: bob, namesake: weaker })) {
      value(await set(first, name, "bait", ["bob"]));
      const before = await listed(name);

      expect(await set(admin, name, "hunter2")).toMatchObject({
        error: { code: "refused", hint: expect.stringContaining(`set ${name} --users root`) },
      });
      expect(await listed(name)).toEqual(before);
      value(await set(admin, name, "hunter2", ["root"]));
      expect((await listed(name))?.users).toEqual(["root"]);
    }
  });

  test("keeps the users that any administrator listed", async () => {
    const ada = await cluster.client({ user: "ada", role: "admin" });
    value(await set(bob, "rotated", "one"));
    value(await set(admin, "rotated", "two", ["bob"]));

    for (const client of [admin, ada, admin]) value(await set(client, "rotated", "three"));

    expect((await listed("rotated"))?.users).toEqual(["bob"]);
  });

  test("that a user takes during an administrator's request gives that user nothing", async () => {
    await Promise.all([set(bob, "raced", "bait"), set(admin, "raced", "hunter2")]);

    expect(await listed("raced")).not.toMatchObject({ principal: "user/root", users: ["bob"] });
  });

  test("stays reserved after removal while another user's schedule uses it", async () => {
    value(await set(alice, "nightly", "one"));
    value(await alice.putSchedule(scheduleOf("nightly", wanting("nightly", "echo")), false));
    value(await alice.removeSecret("nightly"));

    expect(await set(bob, "nightly", "his", ["alice"])).toMatchObject({
      error: { code: "forbidden" },
    });
    value(await set(alice, "nightly", "two"));
  });
});
