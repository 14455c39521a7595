import { afterAll, beforeAll, expect, test } from "bun:test";
import { connect, type Socket } from "node:net";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { USER_LIMITS } from "../../model/users/user-limits.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../../schedules/model/schedule.ts";
import { LiveCluster, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
});
afterAll(() => cluster.stop());

const scheduleOf = (name: string, word: string): ScheduleDefinition => ({
  ...SCHEDULE_DEFAULTS,
  name,
  jitterMillis: 0,
  paused: null,
  accept: "empty-sandbox",
  when: { kind: "cron", cron: "@yearly" },
  jobs: [{ name, spec: specOf("echo", word) }],
});

const PUT = {
  secrets: (client: GrpcClient, name: string, word: string) =>
    client.setSecret({ name, value: Buffer.from(word), users: [] }),
  schedules: (client: GrpcClient, name: string, word: string) =>
    client.putSchedule(scheduleOf(name, word), false),
  templates: (client: GrpcClient, name: string, word: string) =>
    client.putTemplate({ name, definition: JSON.stringify({ run: `echo ${word}` }) }),
};

test.each(["secrets", "schedules", "templates"] as const)(
  "a user gets no more %s than the limit, even with concurrent requests, and can still update them",
  async (table) => {
    const [put, limit] = [PUT[table], USER_LIMITS[table]];
    const bob = await cluster.client({ user: "bob", role: "operator" });
    const alice = await cluster.client({ user: "alice", role: "operator" });
    const names = Array.from({ length: limit + 20 }, (_, i) => `bob-${i}`);

    const answers = await Promise.all(names.map((name) => put(bob, name, "one")));

    const created = names.filter((_, i) => answers[i]?.ok);
    expect(created).toHaveLength(limit);
    expect(await put(bob, "more", "one")).toMatchObject({
      error: { code: "refused", message: expect.stringContaining(`limit per user is ${limit}`) },
    });
    expect(await put(alice, "hers", "one")).toMatchObject({ ok: true });
    // As an administrator he has no limit; demoted again, he keeps what he has.
    expect(await put(await cluster.client({ user: "bob" }), "more", "one")).toMatchObject({
      ok: true,
    });
    expect(await put(bob, "more", "two")).toMatchObject({ ok: true });
  },
);

test("a dry run reports the limit", async () => {
  const carol = await cluster.client({ user: "carol", role: "submitter" });
  const names = Array.from({ length: USER_LIMITS.schedules }, (_, i) => `carol-${i}`);
  await Promise.all(names.map(async (name) => value(await PUT.schedules(carol, name, "one"))));

  const planned = await carol.putSchedule(scheduleOf("carol-more", "one"), true);

  expect(planned).toMatchObject({ error: { code: "refused" } });
});

test("a user's open streams are limited, and a closed one frees its slot", async () => {
  const admin = await cluster.client();
  const { webAddress } = value(await admin.getStatus());
  const watchAs = async (user: string) => {
    const { token } = value(await admin.createToken({ user, role: "viewer", lifetimeMillis: 0 }));
    return () => openWatch(webAddress, token);
  };
  const [dave, erin] = [await watchAs("dave"), await watchAs("erin")];

  const open = await Promise.all(Array.from({ length: USER_LIMITS.streams }, dave));
  const [more, hers] = [await dave(), await erin()];
  for (const { socket } of [...open, more, hers]) socket.destroy();

  expect(new Set(open.map(({ status }) => status))).toEqual(new Set([200]));
  expect([more.status, hers.status]).toEqual([429, 200]);
  for (let status = 0; status !== 200;) {
    const again = await dave();
    again.socket.destroy();
    status = again.status;
  }
});

/** On a socket of its own: `fetch` queues requests beyond 256. */
function openWatch(webAddress: string, token: string): Promise<{ status: number; socket: Socket }> {
  const { hostname, port, host } = new URL(webAddress);
  const socket = connect(Number(port), hostname);
  socket.write(`GET /v1/watch HTTP/1.1\r\nHost: ${host}\r\nAuthorization: Bearer ${token}\r\n\r\n`);
  return new Promise((resolve, reject) => {
    socket.once("error", reject);
    socket.once("data", (head) =>
      resolve({ status: Number(head.toString().split(" ")[1]), socket }),
    );
  });
}
