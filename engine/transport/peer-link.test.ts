import { afterEach, describe, expect, spyOn, test } from "bun:test";
import { createServer, type Server } from "node:net";
import { realTimers } from "../../tests/contracts/loopback-lab.ts";
import { type Index, NOBODY, type PeerId, type Term } from "../model/ids.ts";
import type { Timers } from "../platform/timers.ts";
import type { Message } from "../raft/types.ts";
import { encodeHello } from "./frame-codec.ts";
import { FrameSocket } from "./frame-socket.ts";
import {
  atEnd,
  cleanUp,
  HandTimers,
  heartbeat,
  hello,
  kinds,
  lab,
  n2,
  open,
  peer1,
  peer2,
  readSeqOf,
  startNode,
  turn,
} from "./testing/transport-lab.ts";

afterEach(cleanUp);

test("a message is written before `send` returns, whatever the sender does next", async () => {
  const there = await startNode([peer1], { peerId: 2, membersAt: [] });
  const here = await startNode([there.node.address], { peerId: 1, membersAt: [] });
  await here.until(() => here.events.length > 0);
  const write = spyOn(FrameSocket.prototype, "write");
  atEnd(() => write.mockRestore());

  here.transport.send([{ ...heartbeat(5), from: 1 as PeerId, to: 2 as PeerId }]);

  expect(write).toHaveBeenCalledTimes(1);
  await there.until(() => there.messages.length > 0);
  expect(there.messages.map(readSeqOf)).toEqual([5]);
});

describe("a commit notification", () => {
  test("waits for another message for at most one timer interval", async () => {
    const timers = new HandTimers(2);
    const there = await startNode([peer1], { peerId: 2, membersAt: [] });
    const here = await startNode([there.node.address], { peerId: 1, membersAt: [], timers });
    const send = async (message: Message) => {
      here.transport.send([{ ...message, from: 1 as PeerId, to: 2 as PeerId }]);
      await turn();
    };

    await here.until(() => here.events.length > 0);
    await send(heartbeat(1));
    await there.until(() => there.messages.length === 1);

    for (const commit of [7, 8, 9]) await send(news(commit));
    expect(timers.count).toBe(1);
    await send(heartbeat(2));
    await there.until(() => there.messages.length === 3);
    await send(news(10));
    expect(timers.count).toBe(2);
    await timers.ring(2);
    await there.until(() => there.messages.length === 4);

    const commits = there.messages.map((message) => ("commit" in message ? message.commit : 0));
    expect(commits.map(Number)).toEqual([3, 9, 3, 10]);
  });
});

test("a peer that is far behind is sent one frame a turn: others are served in between", async () => {
  const turns: (() => void)[] = [];
  const soon = (next: () => void): unknown => turns.push(next);
  const timers: Timers = { ...realTimers, soon };
  const there = await startNode([peer1], { peerId: 2, membersAt: [] });
  const here = await startNode([there.node.address], { peerId: 1, membersAt: [], timers });
  await here.until(() => here.events.length > 0);

  const data = new Uint8Array(200 * 1024);
  const entries = [{ index: 4 as Index, term: 7 as Term, kind: "normal", data }] as const;
  const append = { ...news(3), kind: "append", entries } as Message;
  here.transport.send([append, append, append]);
  for (let sent = 1; sent < 3; sent++) {
    await there.until(() => there.messages.length === sent);
    expect(turns).toHaveLength(1);
    turns.pop()?.();
  }
  await there.until(() => there.messages.length === 3);
  expect(turns).toEqual([]);
});

describe("peers that have all moved while they were down", () => {
  test("find each other at the fallback addresses", async () => {
    const there = await startNode([peer1], { peerId: 2, membersAt: [] });
    const other = await startNode([], { peerId: 3, membersAt: [] });
    const here = await startNode([peer2], {
      peerId: 1,
      membersAt: [other.node.address.address, there.node.address.address],
    });

    await here.until(() => kinds(here.events).includes("peer-opened"));
    await there.until(() => kinds(there.events).includes("peer-opened"));

    // A snapshot would use this address too; the table is updated only later.
    const from = { ...peer1, address: "127.0.0.1:9" };
    expect(there.transport.addressOf(from)).toBe(here.node.address.address);

    here.transport.send([{ ...heartbeat(5), from: 1 as PeerId, to: 2 as PeerId }]);
    await there.until(() => there.messages.length > 0);
    expect(there.messages.map(readSeqOf)).toEqual([5]);
  });

  test("log each wrong address once", async () => {
    const others = [await startNode([], { peerId: 3, membersAt: [] }), await startNode([])];
    const membersAt = others.map(({ node }) => node.address.address);
    const here = await startNode([peer2], { peerId: 4, membersAt });

    // Nothing listens at the table's address, so each round of the search starts with a refusal.
    await here.until(() => here.rejections.length > 3);

    expect(here.warnings.map((fields) => fields?.["address"])).toEqual(membersAt);
  });

  test("are dialled as soon as they connect, even while another dial hangs", async () => {
    const silent = Promise.withResolvers<void>();
    const dialled = Promise.withResolvers<void>();
    const membersAt = [await listen(() => silent.resolve())];
    const address = await freeAddress();
    const { node } = await startNode([{ ...peer2, address }], { peerId: 1, membersAt, timers });
    await silent.promise;

    await listen(() => dialled.resolve(), address);
    open(node, await lab.node("blue", n2)).write(encodeHello({ ...hello, address }));

    await dialled.promise;
  });
});

test("a connected peer's own address overrides a stale one from the table", async () => {
  const dialled = Promise.withResolvers<void>();
  const address = await freeAddress();
  const { node, transport } = await startNode();
  const stream = open(node, await lab.node("blue", n2));
  stream.write(encodeHello({ ...hello, address }));
  await stream.answered;

  // As when a log is applied again in which the peer has moved before.
  transport.setPeers([{ ...peer2, address: "127.0.0.1:2" }], NOBODY);
  await listen(() => dialled.resolve(), address);

  await dialled.promise;
});

/** No dial times out. */
const timers: Timers = {
  ...realTimers,
  after: (millis, run) => (millis < 3_000 ? realTimers.after(millis, run) : () => {}),
};

/** Starts a server that accepts connections and sends nothing; returns its address. */
async function listen(onConnection: () => void, at = "127.0.0.1:0"): Promise<string> {
  const server = createServer(onConnection);
  atEnd(() => server.close());
  return await addressOf(server, Number(at.split(":")[1]));
}

async function freeAddress(): Promise<string> {
  const server = createServer();
  const address = await addressOf(server, 0);
  await new Promise((done) => server.close(done));
  return address;
}

async function addressOf(server: Server, port: number): Promise<string> {
  await new Promise<void>((done) => server.listen(port, "127.0.0.1", done));
  const bound = server.address();
  return `127.0.0.1:${typeof bound === "object" ? bound?.port : 0}`;
}

const news = (commit: number): Message => ({
  from: 1 as PeerId,
  to: 2 as PeerId,
  term: 7 as Term,
  kind: "append",
  session: 1,
  prevIndex: 3 as Index,
  prevTerm: 7 as Term,
  entries: [],
  commit: commit as Index,
});
