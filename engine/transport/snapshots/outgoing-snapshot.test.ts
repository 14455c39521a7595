import { afterEach, expect, test } from "bun:test";
import { createSecureContext } from "node:tls";
import type { NodeId, Term } from "../../model/ids.ts";
import { bunClock } from "../../node/bun-platform.ts";
import { conf, snapshotAt } from "../../raft/testing/cluster.ts";
import { MemorySnapshots, snapshotMemory } from "../../storage/snapshots/memory-snapshots.ts";
import { PING, SNAPSHOT_PROTOCOL } from "../frame-socket.ts";
import { Pace } from "../pace.ts";
import {
  answerTo,
  cleanUp,
  HandTimers,
  hello,
  lab,
  peer2,
  speakFor2,
} from "../testing/transport-lab.ts";
import { OutgoingSnapshot } from "./outgoing-snapshot.ts";

afterEach(cleanUp);

test("a receiver is pinged, and abandoned when it does not answer", async () => {
  const timers = new HandTimers(5_000, 10_000);
  let pings = 0;
  const started = Promise.withResolvers<void>();
  const unanswered = Promise.withResolvers<void>();
  const address = await speakFor2((_socket, frames, bytes) => {
    if (bytes.length > 0) {
      started.resolve();
      return;
    }
    pings += 1;
    if (pings === 1) frames.write(PING);
    else unanswered.resolve();
  }, SNAPSHOT_PROTOCOL);
  const ended = Promise.withResolvers<string | null>();
  const tls = await lab.node("blue", "n1" as NodeId);
  const toPeer2 = answerTo(hello);
  new OutgoingSnapshot({
    peer: { ...peer2, address },
    hello: toPeer2,
    message: {
      kind: "snapshot",
      from: toPeer2.from,
      to: toPeer2.to,
      term: 3 as Term,
      session: 1,
      snapshot: snapshotAt(5, conf([1, 2])),
    },
    secureContext: createSecureContext({
      ca: tls.caPem,
      cert: tls.certificatePem,
      key: tls.keyPem,
    }),
    timers,
    clock: bunClock(),
    chunkBytes: 1024,
    pace: new Pace(1024),
    store: new MemorySnapshots(timers, snapshotMemory()),
    onEnd: ended.resolve,
  });

  await started.promise;
  await timers.ring(5_000);
  await timers.ring(5_000);
  await unanswered.promise;
  await timers.ring(10_000);

  expect(await ended.promise).toBe("the receiver is not responding");
  expect(pings).toBe(2);
});
