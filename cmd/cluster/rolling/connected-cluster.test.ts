import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, value } from "../../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../../engine/client/client.ts";
import type { World } from "../../cli/world.ts";
import { HostProgress } from "../add/host-progress.ts";
import { ConnectedCluster } from "./connected-cluster.ts";
import { RollingLock } from "./rolling-lock.ts";

let live: LiveCluster;
let client: Client;

beforeAll(async () => {
  live = await LiveCluster.start(1);
  client = await live.client();
});
afterAll(() => live.stop());

test("a second command is rejected until the first has ended", async () => {
  const second = () => RollingLock.during(client, async () => "ran").catch(String);

  const during = await RollingLock.during(client, second);

  expect(during).toContain("another rolling change is in progress");
  expect(await second()).toBe("ran");
});

test("a command whose lock has passed to another cannot continue", async () => {
  const outcome = await RollingLock.during(client, async (first) => {
    const { credentials } = value(await client.listCredentials());
    for (const { id } of credentials) await client.revokeCredential(id);
    return RollingLock.during(client, () => first.renew().catch(String));
  });

  expect(outcome).toContain("another rolling change is in progress");
});

test("a reboot undoes its own drain, and leaves an earlier one with its deadline", () =>
  RollingLock.during(client, async (lock) => {
    const interrupted = new AbortController().signal;
    const world = { interrupted, env: {}, now: Date.now, err: () => {} } as unknown as World;
    const progress = new HostProgress(world);
    const cluster = new ConnectedCluster({ client, world, progress, timeoutMillis: 60_000 }, lock);
    const host = { nodeId: "n1", name: "one", readDrivers: async () => null };
    const read = async () =>
      value(await client.listNodes()).nodes.map((node) => [node.drainDeadlineAt, node.drain]);

    await cluster.drain(host);
    expect(await read()).toEqual([[0, expect.anything()]]);
    expect(await cluster.undrain("n1")).toBe(true);

    value(await client.drainNode({ nodeId: "n1", deadlineMillis: 0, message: "bad memory" }));
    const earlier = await read();
    await cluster.drain(host);
    await cluster.undrain("n1");
    expect(await read()).toEqual(earlier);
  }));

test("only an administrator records a host, and only a valid one", async () => {
  const host = { nodeId: "n1", destination: "me@one", directory: "/srv/nl" };
  const set = async (caller: Client, change: Partial<typeof host>) => {
    const result = await caller.setNodeHost({ ...host, ...change });
    return result.ok ? "ok" : result.error.code;
  };

  expect(await set(client, {})).toBe("ok");
  expect(await set(await live.client({ role: "operator" }), { destination: "two" })).toBe(
    "forbidden",
  );
  expect(await set(client, { destination: "-v" })).toBe("invalid_argument");
  expect(await set(client, { nodeId: "n9" })).toBe("not_found");
  expect(value(await client.listNodeHosts()).hosts).toEqual([host]);
});
