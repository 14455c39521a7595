import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createHmac } from "node:crypto";
import { connect } from "node:net";
import { sign } from "@octokit/webhooks-methods";
import { Webhook } from "standardwebhooks";
import { LiveCluster, newJobId, value } from "../../../api/testing/live-cluster.ts";
import { PRIVATE_SPEC, scheduleOf } from "../../../api/testing/user-objects.ts";
import type { GrpcClient } from "../../../client/grpc-client.ts";
import type { ScheduleDefinition } from "../../model/schedule.ts";

/** Calls go to a follower, and are signed by the libraries of GitHub and Standard Webhooks. */

const SECRET = `whsec_${btoa("a key of twenty-four bytes")}`;
const BODY = '{"ref": "refs/heads/größe",  "after": "$(reboot)"}';

let cluster: LiveCluster;
let admin: GrpcClient;
let owner: GrpcClient;
let address: string;

beforeAll(async () => {
  cluster = await LiveCluster.start(3);
  admin = await cluster.client();
  owner = await cluster.client({ role: "submitter", user: "olga" });
  const follower = await cluster.client({ addresses: [(await cluster.follower(admin)).address] });
  address = value(await follower.getStatus()).webAddress;
  for (const [name, users] of [
    ["hook", ["olga"]],
    ["private", []],
  ] as const) {
    value(await admin.setSecret({ name, value: Buffer.from(`${SECRET}\n`), users: [...users] }));
  }
});
afterAll(() => cluster.stop());

const hooked = (verify: string, secret = "hook"): ScheduleDefinition => ({
  ...scheduleOf(newJobId()),
  when: { kind: "none" },
  webhook: { verify, secret },
});

async function create(verify: string, schedule = hooked(verify)): Promise<string> {
  value(await owner.putSchedule(schedule, false));
  return schedule.name;
}

async function post(name: string, headers: Record<string, string>, body = BODY, to = address) {
  const response = await fetch(`${to}/v1/hooks/${name}`, { method: "POST", headers, body });
  const reply = (await response.json()) as { readonly outcome?: string; readonly runId: string };
  return { ...reply, status: response.status };
}

const github = async (body = BODY) => ({ "x-hub-signature-256": await sign(SECRET, body) });

const standard = (id: string, at = new Date()) => ({
  "webhook-id": id,
  "webhook-timestamp": `${Math.floor(at.getTime() / 1_000)}`,
  "webhook-signature": `v1,b2xk ${new Webhook(SECRET).sign(id, at, BODY)}`,
});

const BEARER = { authorization: `Bearer ${SECRET}` };

const runs = async (name: string) => value(await owner.getSchedule(name)).schedule?.history ?? [];

describe("a delivery", () => {
  test("from GitHub starts one run as the owner, with the body as its input", async () => {
    const name = await create("github");

    const first = await post(name, { ...(await github()), "x-github-delivery": "1" });
    const second = await post(name, { ...(await github()), "x-github-delivery": "2" });

    expect(first).toMatchObject({ status: 202, outcome: "started" });
    expect(second).toMatchObject({ status: 202, outcome: "repeated", runId: first.runId });
    expect(await runs(name)).toMatchObject([{ cause: "webhook" }]);
    expect(value(await owner.getJob(first.runId)).job).toMatchObject({
      principal: "user/olga",
      spec: { stdin: Buffer.from(BODY).toString("base64") },
    });
  });

  test("that is GitHub's ping starts nothing, even with another event header", async () => {
    const name = await create("github");
    const ping = '{"zen": "Keep it simple.", "hook_id": 1}';

    for (const body of [ping, `payload=${encodeURIComponent(ping)}`]) {
      const reply = await post(name, { ...(await github(body)), "x-github-event": "push" }, body);
      expect(reply).toMatchObject({ status: 200, outcome: "ignored" });
    }
    expect(await runs(name)).toEqual([]);
  });

  test("of Standard Webhooks is identified by its signed id, and must be recent", async () => {
    const name = await create("standard");

    const replies = await Promise.all(["a", "a", "b", "c"].map((id) => post(name, standard(id))));

    expect(replies.map(({ outcome }) => outcome).sort()).toEqual([
      "repeated",
      ...Array(3).fill("started"),
    ]);
    expect(await runs(name)).toHaveLength(3);
    expect((await post(name, { ...standard("a"), "webhook-id": "d" })).status).toBe(401);
    expect((await post(name, standard("e", new Date(Date.now() - 600_000)))).status).toBe(401);
  });

  test("with a bearer secret is new unless it repeats a key, also after the jobs change", async () => {
    const schedule = hooked("bearer");
    const name = await create("bearer", schedule);
    const keyed = { ...BEARER, "idempotency-key": "k" };
    for (const headers of [BEARER, BEARER, keyed]) await post(name, headers);
    const more = schedule.jobs.map((job) => ({ ...job, name: "second" }));
    await create("bearer", { ...schedule, jobs: [...schedule.jobs, ...more] });

    expect((await post(name, keyed)).outcome).toBe("repeated");
    expect(await runs(name)).toHaveLength(3);
  });

  test("may have a bearer secret that is not ASCII", async () => {
    const secret = Buffer.from("sécret");
    value(await admin.setSecret({ name: "accent", value: secret, users: ["olga"] }));
    const name = await create("bearer", hooked("bearer", "accent"));

    const reply = await post(name, { authorization: `Bearer ${secret.toString("latin1")}` });

    expect(reply.status).toBe(202);
  });

  test("keeps its body when its flow is rerun with the present definition", async () => {
    const schedule = hooked("bearer");
    const more = schedule.jobs.map((job) => ({ ...job, name: "second" }));
    const name = await create("bearer", { ...schedule, jobs: [...schedule.jobs, ...more] });
    const { runId } = await post(name, BEARER);
    while ((await runs(name))[0]?.flowState !== "completed") await Bun.sleep(20);

    value(
      await owner.rerunFlow({
        flow: runId,
        newFlowId: newJobId(),
        onlyFailed: false,
        current: true,
      }),
    );

    const [again] = await runs(name);
    expect(again?.flowId).not.toBe(runId);
    const { job } = value(await owner.getJob(again?.jobs[0]?.id ?? ""));
    expect(job?.spec?.stdin).toBe(Buffer.from(BODY).toString("base64"));
  });

  test("is rejected while the schedule is paused, and if it is too large", async () => {
    const name = await create("bearer");

    expect((await post(name, BEARER, "x".repeat(65_536))).status).toBe(202);
    expect((await post(name, BEARER, "x".repeat(65_537))).status).toBe(413);
    value(await owner.pauseSchedule(name, true));
    expect((await post(name, BEARER)).status).toBe(409);
    expect((await post(name, {})).status).toBe(401);
  });
});

describe("a rejected delivery", () => {
  const large = "x".repeat(3_000_000);

  test("that is signed is in the history once a minute, and raises an alert", async () => {
    const name = await create("github");

    for (const _ of [1, 2]) expect((await post(name, await github(large), large)).status).toBe(413);

    const detail = "a webhook delivery was rejected: the request body is larger than 65536 bytes";
    const read = async () => value(await owner.getSchedule(name)).schedule;
    while ((await read())?.alerts.length === 0) await Bun.sleep(20);
    const schedule = await read();
    expect(schedule?.history).toMatchObject([{ outcome: "refused", detail }]);
    expect(schedule?.alerts).toMatchObject([{ kind: "refused", detail }]);
  });

  test("leaves no trace with a wrong signature, or above 25 MB", async () => {
    const name = await create("github");
    const huge = "x".repeat(27_000_000);

    const wrong = await post(name, await github(), large);
    await post(name, await github(huge), huge).catch(() => null);

    expect(wrong).toEqual(await post("missing", await github(), large));
    expect(await runs(name)).toEqual([]);
  });

  test("is recorded when the owner's quota rejects it", async () => {
    const full = await cluster.client({ role: "submitter", user: "fred" });
    value(await admin.setSecret({ name: "fred", value: Buffer.from(SECRET), users: ["fred"] }));
    value(await admin.setQuota({ user: "fred", running: 0, jobs: 1, share: 0 }));
    const schedule = hooked("bearer", "fred");
    const more = schedule.jobs.map((job) => ({ ...job, name: "second" }));
    value(await full.putSchedule({ ...schedule, jobs: [...schedule.jobs, ...more] }, false));

    expect((await post(schedule.name, BEARER)).status).toBe(429);

    const { history = [] } = value(await full.getSchedule(schedule.name)).schedule ?? {};
    expect(history).toMatchObject([
      { outcome: "refused", detail: expect.stringContaining("quota") },
    ]);
  });
});

describe("unverified calls", () => {
  test("get one response, whatever is wrong", async () => {
    const name = await create("github");
    const plain = await create("", scheduleOf(newJobId()));
    const unkeyed = `sha256=${createHmac("sha256", "").update(BODY).digest("hex")}`;

    const replies = await Promise.all([
      post(name, await github("another body")),
      post(name, { "x-hub-signature-256": unkeyed }),
      post(name, BEARER),
      post(plain, await github()),
      post("missing", await github()),
    ]);

    expect(replies[0]?.status).toBe(401);
    expect(new Set(replies.map((reply) => JSON.stringify(reply))).size).toBe(1);
  });

  test("write nothing to the log, and leave the rate of signed calls alone", async () => {
    const name = await create("github");
    const startIndex = value(await owner.getSchedule(name)).index + 1;
    // The leader's own entries, such as those for earlier jobs, can come at any time.
    const logged = async () =>
      value(await leader.listLog({ startIndex, limit: 1_000 })).entries.filter(({ summary }) =>
        summary.includes(name),
      );

    const forged = await github("another body");
    // The leader counts the signed calls, so only a flood that it receives could use up their rate.
    const leader = await cluster.client({ addresses: [(await cluster.leader(admin)).address] });
    const { webAddress } = value(await leader.getStatus());
    const flood = () =>
      Promise.all(
        Array.from({ length: 200 }, (_, i) =>
          post(name, i % 2 === 0 ? {} : forged, BODY, webAddress),
        ),
      );
    const bodies = Array.from({ length: 60 }, (_, i) => `${i}`);
    const signatures = await Promise.all(bodies.map((body) => github(body)));

    const rejected = await flood();
    const afterFlood = await logged();
    // More than the rate refills while calls are delayed, and fewer than its burst.
    const [, ...signed] = await Promise.all([
      flood(),
      ...bodies.map((body, i) => post(name, signatures[i] ?? {}, body)),
    ]);

    expect(new Set(rejected.map(({ status }) => status))).toEqual(new Set([401]));
    expect(afterFlood).toEqual([]);
    expect(await logged()).toHaveLength(bodies.length);
    expect(signed.filter(({ outcome }) => outcome !== "started")).toEqual([]);
  });

  test("that end in the middle of the body do not stop the server", async () => {
    const { hostname, port } = new URL(address);
    const socket = connect(Number(port), hostname).resume();
    socket.end(`POST /v1/hooks/x HTTP/1.1\r\nHost: ${hostname}\r\nContent-Length: 99\r\n\r\n{`);
    await new Promise((resolve) => socket.once("close", resolve));

    expect((await post("x", {})).status).toBe(401);
  });
});

test("a job that receives the body cannot have its own input", async () => {
  const jobs = [{ name: "main", spec: { ...PRIVATE_SPEC, stdin: btoa("own") } }];

  expect(await owner.putSchedule({ ...hooked("bearer"), jobs }, true)).toMatchObject({
    error: { message: expect.stringContaining("job main cannot have its own input") },
  });
});

test("a webhook needs a secret that its owner may use, also later", async () => {
  const foreign = await owner.putSchedule(hooked("bearer", "private"), false);
  const secret = { name: "revoked", value: Buffer.from(SECRET) };
  value(await admin.setSecret({ ...secret, users: ["olga"] }));
  const name = await create("bearer", hooked("bearer", "revoked"));
  value(await admin.setSecret({ ...secret, users: ["eve"] }));

  expect(foreign).toMatchObject({ error: { code: "forbidden" } });
  expect((await post(name, BEARER)).status).toBe(401);
});

test("another user cannot take the name of a webhook's removed secret", async () => {
  const secret = { name: "removed", value: Buffer.from(SECRET), users: ["olga"] };
  const other = await cluster.client({ role: "operator", user: "eve" });
  value(await owner.setSecret(secret));
  const name = await create("bearer", hooked("bearer", "removed"));
  value(await owner.removeSecret("removed"));

  expect(await other.setSecret(secret)).toMatchObject({ error: { code: "forbidden" } });
  expect((await post(name, BEARER)).status).toBe(401);
  for (const allowed of [owner, admin]) {
    value(await allowed.setSecret(secret));
    expect((await post(name, BEARER)).status).toBe(202);
    value(await allowed.removeSecret("removed"));
  }
});
