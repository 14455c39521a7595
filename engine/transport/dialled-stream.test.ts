import { afterEach, describe, expect, test } from "bun:test";
import { realTimers, value } from "../../tests/contracts/loopback-lab.ts";
import { decodeFrame, encodeHello } from "./frame-codec.ts";
import { type FrameSocket, PING, RAFT_PROTOCOL } from "./frame-socket.ts";
import { GrpcServer } from "./grpc/grpc-server.ts";
import {
  answerTo,
  atEnd,
  cleanUp,
  HandTimers,
  hello,
  kinds,
  lab,
  large,
  n2,
  n3,
  open,
  peer2,
  STOPPED_CLOCK,
  speakFor2,
  startNode,
  turn,
} from "./testing/transport-lab.ts";

afterEach(cleanUp);

describe("a peer that stops responding", () => {
  test("is pinged, and disconnected when it does not answer", async () => {
    const timers = new HandTimers(5_000, 2_000);
    let pings = 0;
    const address = await speakFor2((_socket, frames, bytes) => {
      if (bytes.length > 0) {
        const frame = value(decodeFrame(bytes));
        if (frame.kind === "hello") frames.write(encodeHello(answerTo(frame.hello)));
        return;
      }
      pings += 1;
      if (pings < 3) frames.write(PING);
    });
    const here = await startNode([{ ...peer2, address }], { peerId: 1, membersAt: [], timers });

    for (const ping of [1, 2, 3]) {
      await timers.ring(5_000);
      while (pings < ping) await turn();
    }
    expect(kinds(here.events)).toEqual(["peer-opened"]);
    await timers.ring(2_000);

    await here.until(() => kinds(here.events).includes("peer-closed"));
    expect(here.warnings).toMatchObject([{ detail: "the peer is not responding" }]);
  });

  test("stays connected while it acknowledges data, even if the ping is delayed", async () => {
    const timers = new HandTimers(5_000, 2_000);
    const started = Promise.withResolvers<FrameSocket>();
    const closed = Promise.withResolvers<void>();
    const address = await speakFor2((socket, frames, bytes) => {
      const frame = value(decodeFrame(bytes));
      if (frame.kind !== "hello") return;
      frames.write(encodeHello(answerTo(frame.hello)));
      socket.pause();
      socket.once("close", closed.resolve);
      started.resolve(frames);
    });
    const here = await startNode([{ ...peer2, address }], { peerId: 1, membersAt: [], timers });
    const frames = await started.promise;
    await here.until(() => here.events.length > 0);
    for (let i = 1; i <= 40; i++) {
      here.transport.send([large(i)]);
      await turn();
    }

    await timers.ring(5_000);
    frames.write(PING);
    await timers.ring(5_000);
    expect(kinds(here.events)).toEqual(["peer-opened"]);
    await timers.ring(2_000);

    await here.until(() => kinds(here.events).includes("peer-closed"));
    // Even if it never reads again, both sides release the connection.
    await closed.promise;
  });

  test("is dropped after ten seconds by the node that it dialled", async () => {
    const timers = new HandTimers(1_000);
    const ports = { timers, clock: STOPPED_CLOCK };
    const here = await startNode([peer2], { peerId: 1, membersAt: [], ...ports });
    const stream = open(here.node, await lab.node("blue", n2));
    stream.write(encodeHello(hello));
    await stream.answered;

    await timers.ring(1_000);
    stream.write(PING);
    await stream.ponged;
    for (let second = 1; second <= 10; second++) await timers.ring(1_000);
    expect(kinds(here.events)).toEqual(["peer-opened"]);
    await timers.ring(1_000);

    expect(await stream.ended).toBe("closed");
    expect(kinds(here.events)).toEqual(["peer-opened", "peer-closed"]);
  });
});

test("no stream opens when a different node listens at the peer's address", async () => {
  let accepted = 0;
  const server = new GrpcServer({ tls: await lab.node("blue", n3), timers: realTimers });
  server.serve(RAFT_PROTOCOL, () => {
    accepted += 1;
  });
  const port = value(await server.listen({ host: "127.0.0.1", port: 0 }));
  atEnd(() => server.stop(0));

  const here = await startNode([{ ...peer2, address: `127.0.0.1:${port}` }]);
  while (here.warnings.length === 0 && accepted === 0) await turn();

  expect(here.warnings[0]?.["detail"]).toContain("node-n2");
  expect(accepted).toBe(0);
});
