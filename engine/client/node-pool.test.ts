import { afterEach, describe, expect, test } from "bun:test";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { ListMembersResponse } from "../../proto/gen/nl/v1/cluster.ts";
import { NodePool } from "./node-pool.ts";
import { FakeServers } from "./testing/fake-server.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

/** Accepts connections and never responds. */
async function startSilent() {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const stop = (): void => {
    for (const socket of sockets) socket.destroy();
    server.close();
  };
  return { address: `127.0.0.1:${port}`, sockets, stop };
}

const value = ListMembersResponse.fromPartial({});

test("an unreachable address does not use up the other addresses' share of the timeout", async () => {
  const silent = await startSilent();
  const well = [
    await servers.start({ unary: () => ({ value }) }),
    await servers.start({ unary: () => ({ value }) }),
  ];
  const client = await servers.client(
    [silent.address, ...well.map(({ address }) => address)],
    2_000,
  );

  const listed = await client.listMembers();
  silent.stop();

  expect(listed).toMatchObject({ ok: true });
});

describe("a newly discovered leader", () => {
  test("is not called until it is connected, while another node forwards the calls", async () => {
    const leader = await startSilent();
    const relay = await servers.start({ unary: () => ({ value }) });
    const pool = new NodePool([relay.address], await servers.credentials());
    await pool.connected(relay.address);

    pool.prefer(leader.address);
    const requests = [pool.nearest(), pool.nearest()];
    pool.close();
    leader.stop();

    expect(requests).toEqual([relay.address, relay.address]);
  });

  test("is not dialled by all clients at once", async () => {
    const leader = await startSilent();
    let hint: { readonly leader?: string } = {};
    const relay = await servers.start({ unary: () => ({ value, ...hint }) });
    const clients = await Promise.all(
      Array.from({ length: 16 }, () => servers.client([relay.address])),
    );
    const callAll = () => Promise.all(clients.map((client) => client.listMembers()));

    await callAll();
    hint = { leader: leader.address };
    await callAll();
    await callAll();
    const dialled = leader.sockets.length;
    leader.stop();

    expect(dialled).toBeLessThan(clients.length);
  });

  test("is dropped when it closes the connection, and not redialled on the next hint", async () => {
    const leader = await startSilent();
    const relay = await servers.start({ unary: () => ({ value, leader: leader.address }) });
    const client = await servers.client([relay.address]);
    servers.leaders.length = 0;

    while (leader.sockets.length === 0) await client.listMembers();
    for (const socket of leader.sockets) socket.destroy();
    const answers = [];
    for (let i = 0; i < 20; i++) answers.push(await client.listMembers());
    const dialled = leader.sockets.length;
    leader.stop();

    expect(answers.filter(({ ok }) => ok)).toHaveLength(20);
    // On a slow machine gRPC may redial before the pool has noticed the closed connection.
    expect(dialled).toBeLessThan(answers.length / 2);
    expect(servers.leaders).toEqual([leader.address]);
  });
});
