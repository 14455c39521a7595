import { edenGC } from "bun:jsc";
import { afterEach, describe, expect, test } from "bun:test";
import { value } from "../../tests/contracts/loopback-lab.ts";
import { NOBODY, type PeerId } from "../model/ids.ts";
import type { Message } from "../raft/types.ts";
import { decodeFrame, encodeHello } from "./frame-codec.ts";
import { PING } from "./frame-socket.ts";
import {
  answerTo,
  atEnd,
  batch,
  cleanUp,
  heartbeat,
  hello,
  kinds,
  lab,
  large,
  n2,
  open,
  peer1,
  peer2,
  readSeqOf,
  STOPPED_CLOCK,
  speakFor2,
  startNode,
} from "./testing/transport-lab.ts";

afterEach(cleanUp);

describe("a Raft stream", () => {
  test("is never opened by a user, whatever its hello claims", async () => {
    const { node, messages } = await startNode();
    const stream = open(node, await lab.user("blue"));

    stream.write(encodeHello(hello));
    stream.write(batch(heartbeat(1)));

    expect(await stream.ended).toBe("not-a-node");
    expect(await open(node, await lab.user("blue")).ended).toBe("not-a-node");
    expect(messages).toEqual([]);
  });

  test("is not even reached without a certificate, or with another cluster's", async () => {
    const { node, messages } = await startNode();
    const { caPem } = await lab.node("blue", n2);
    const stranger = { ...(await lab.node("red", n2)), caPem };

    for (const tls of [stranger, { caPem, keyPem: "", certificatePem: "" }]) {
      const stream = open(node, tls);
      stream.write(encodeHello(hello));
      expect(await stream.ended).toBe("closed");
    }
    expect(messages).toEqual([]);
  });

  test("ends at once when a peer breaks the protocol", async () => {
    const { node, messages } = await startNode();
    const tls = await lab.node("blue", n2);
    const first: readonly (readonly [string, Uint8Array])[] = [
      ["malformed", batch(heartbeat(1))],
      ["malformed", Buffer.from([0x0a, 0xff])],
      ["empty", PING],
      ["wrong-cluster", encodeHello({ ...hello, clusterId: "red" })],
      ["wrong-store", encodeHello({ ...hello, storeId: "x" })],
      ["wrong-store", encodeHello({ ...hello, toStoreId: "x" })],
      ["wrong-peer", encodeHello({ ...hello, to: 5 as PeerId })],
      ["wrong-peer", encodeHello({ ...hello, from: 1 as PeerId })],
      ["wrong-node", encodeHello({ ...hello, from: 9 as PeerId })],
    ];

    for (const [why, frame] of first) {
      const stream = open(node, tls);
      stream.write(frame);
      stream.write(batch(heartbeat(1)));
      expect(await stream.ended).toBe(why);
    }
    const later: readonly (readonly [string, Uint8Array])[] = [
      ["malformed", encodeHello(hello)],
      ["too-large", Buffer.alloc(1024 * 1024 + 1)],
      ["malformed", Buffer.from([0x12, 0xff])],
    ];
    for (const [why, frame] of later) {
      const stream = open(node, tls);
      stream.write(encodeHello(hello));
      stream.write(frame);
      stream.write(batch(heartbeat(1)));
      expect(await stream.ended).toBe(why);
    }
    expect(messages).toEqual([]);
  });

  test("logs one warning, however often it is rejected for the same reason", async () => {
    const { node, warnings } = await startNode([]);
    const tls = await lab.node("blue", n2);

    for (const toStoreId of ["x", "y", "z"]) {
      const stream = open(node, tls);
      stream.write(encodeHello({ ...hello, toStoreId }));
      expect(await stream.ended).toBe("wrong-store");
    }

    expect(warnings).toMatchObject([{ detail: expect.stringContaining("wrong-store") }]);
  });

  test("reports a server that expects other data here, for as long as it dials", async () => {
    let now = 0;
    const clock = { ...STOPPED_CLOCK, monotonicMillis: () => now };
    const { node, transport } = await startNode([], { peerId: 1, membersAt: [], clock });
    const stream = open(node, await lab.node("blue", n2));

    stream.write(encodeHello({ ...hello, toStoreId: "x" }));
    await stream.ended;

    expect(transport.warnings()).toEqual([expect.stringContaining(`n2 (${hello.address})`)]);
    now += 60_000;
    expect(transport.warnings()).toEqual([]);
  });

  test("delivers only messages from its own peer to this node", async () => {
    const { node, messages, until } = await startNode();
    const stream = open(node, await lab.node("blue", n2));

    stream.write(encodeHello(hello));
    stream.write(
      batch(
        { ...heartbeat(1), from: 3 as PeerId },
        { ...heartbeat(2), to: 3 as PeerId },
        heartbeat(3),
      ),
    );
    await until(() => messages.length > 0);

    expect(messages.map(readSeqOf)).toEqual([3]);
  });

  test("is replaced by the next one of its peer, and then delivers nothing more", async () => {
    const { node, events, messages, until } = await startNode();
    const tls = await lab.node("blue", n2);
    const first = open(node, tls);
    first.write(encodeHello(hello));
    await first.answered;
    const second = open(node, tls);
    second.write(encodeHello(hello));
    await second.answered;

    await first.ended;
    second.write(batch(heartbeat(2)));
    await until(() => messages.length > 0);

    expect(messages.map(readSeqOf)).toEqual([2]);
    expect(kinds(events)).toEqual(["peer-opened", "message"]);
  });

  test("from a superseded process is rejected permanently", async () => {
    const { node, events, messages, until } = await startNode();
    const tls = await lab.node("blue", n2);
    const old = open(node, tls);
    old.write(encodeHello(hello));
    await old.answered;
    const next = open(node, tls);
    next.write(encodeHello({ ...hello, life: 12 }));
    await next.answered;

    const late = open(node, tls);
    late.write(encodeHello(hello));
    late.write(batch(heartbeat(1)));
    expect(await late.ended).toBe("stale-life");
    next.write(batch(heartbeat(2)));
    await until(() => messages.length > 0);

    expect(messages.map(readSeqOf)).toEqual([2]);
    expect(kinds(events)).toEqual(["peer-opened", "peer-closed", "peer-opened", "message"]);
  });

  test("from a superseded process is rejected even after its node has moved", async () => {
    const { node, transport, events, messages, until } = await startNode();
    const tls = await lab.node("blue", n2);
    const old = open(node, tls);
    old.write(encodeHello(hello));
    await old.answered;
    const moved = { ...hello, life: 12, address: "127.0.0.1:2" };
    const next = open(node, tls);
    next.write(encodeHello(moved));
    await next.answered;

    transport.setPeers([{ ...peer2, address: moved.address }], NOBODY);
    const late = open(node, tls);
    late.write(encodeHello(hello));
    late.write(batch(heartbeat(1)));
    expect(await late.ended).toBe("stale-life");
    next.write(batch(heartbeat(2)));
    await until(() => messages.length > 0);

    expect(messages.map(readSeqOf)).toEqual([2]);
    expect(kinds(events)).toEqual(["peer-opened", "peer-closed", "peer-opened", "message"]);
  });

  test("that arrives late from a dead process does not lock out its successor", async () => {
    const there = await startNode([peer1], { peerId: 2, membersAt: [] });
    const here = await startNode([there.node.address]);
    there.transport.setPeers([here.node.address], NOBODY);
    const opened = () => kinds(here.events).filter((kind) => kind === "peer-opened").length;
    await here.until(() => opened() === 1);

    // A slow network delayed it since before the current process started, and it carries the old
    // process's address.
    const late = open(here.node, await lab.node("blue", n2));
    late.write(encodeHello(hello));
    await late.answered;
    late.close();
    const heard = here.until(() => here.messages.length > 0);
    const repeating = setInterval(() => there.transport.send([heartbeat(5)]), 20);
    atEnd(() => clearInterval(repeating));

    await heard;
    expect(here.messages.map(readSeqOf)).toContain(5);
  });

  test("to a peer that does not read holds a bounded backlog, and drops the rest", async () => {
    const received: Message[] = [];
    const started = Promise.withResolvers<() => void>();
    const address = await speakFor2((socket, frames, bytes) => {
      const frame = value(decodeFrame(bytes));
      if (frame.kind === "batch") received.push(...frame.messages);
      if (frame.kind !== "hello") return;
      frames.write(encodeHello(answerTo(frame.hello)));
      socket.pause();
      started.resolve(() => socket.resume());
    });
    const { transport, events, until } = await startNode([{ ...peer2, address }]);
    const resume = await started.promise;
    await until(() => kinds(events).includes("peer-opened"));

    const before = process.memoryUsage.rss();
    for (let i = 1; i <= 400; i++) {
      transport.send([large(i)]);
      await new Promise((resolve) => setImmediate(resolve));
      // Dropped messages are garbage, of which the runtime's settings may allow any amount.
      if (i % 10 === 0) edenGC();
    }
    const grown = process.memoryUsage.rss() - before;
    resume();
    while (received.length < 16) await new Promise((resolve) => setImmediate(resolve));

    expect(grown).toBeLessThan(120 * 1024 * 1024);
    const order = received.map((message) => (message.kind === "append" ? message.prevIndex : 0));
    expect(order.length).toBeLessThan(100);
    expect(order).toEqual([...order].sort((x, y) => x - y));
  });
});
