import { expect, test } from "bun:test";
import { EventEmitter } from "node:events";
import type { TLSSocket } from "node:tls";
import { ok } from "../lib/result.ts";
import { AcceptedStream } from "./accepted-stream.ts";
import { encodeHello } from "./frame-codec.ts";
import { answerTo, HandTimers, hello, STOPPED_CLOCK } from "./testing/transport-lab.ts";

test("any incoming data, even a partial frame, is answered once a second", async () => {
  const { socket, timers, taken } = greeted();
  taken[0]?.();

  socket.emit("data", lengthOf(100));
  expect(taken).toHaveLength(1);
  for (const answers of [2, 3]) {
    await timers.ring(1_000);
    for (let i = 0; i < 10; i++) socket.emit("data", Buffer.alloc(1));
    expect(taken).toHaveLength(answers);
    taken.at(-1)?.();
  }
});

test("a peer that keeps pinging without reading stops getting pongs", async () => {
  const { socket, timers, taken } = greeted();
  const send = async () => {
    await timers.ring(1_000);
    socket.emit("data", lengthOf(0));
  };

  for (let i = 0; i < 5; i++) await send();
  expect(taken).toHaveLength(1);
  taken[0]?.();
  await send();
  expect(taken).toHaveLength(2);
});

/** A stream that has sent its hello, and its unflushed output. */
function greeted() {
  const taken: (() => void)[] = [];
  const socket = Object.assign(new EventEmitter(), {
    write: (_bytes: Buffer, onTaken: () => void) => taken.push(onTaken),
    setNoDelay: () => {},
    destroy: () => {},
  });
  const ignore = () => {};
  const timers = new HandTimers(1_000, 5_000);
  const ports = { timers, clock: STOPPED_CLOCK };
  new AcceptedStream(socket as unknown as TLSSocket, ports, {
    onMessage: ignore,
    onRejected: ignore,
    onEnd: ignore,
    onHello: (from) => ok(answerTo(from)),
  });
  const first = encodeHello(hello);
  socket.emit("data", Buffer.concat([lengthOf(first.length), first]));
  return { socket, timers, taken };
}

function lengthOf(bytes: number): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes);
  return length;
}
