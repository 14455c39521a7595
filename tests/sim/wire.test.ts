import { expect, test } from "bun:test";
import type { UnixMillis } from "../../engine/model/ids.ts";
import type { Message } from "../../engine/raft/types.ts";
import { decodeFrame, encodeBatch } from "../../engine/transport/frame-codec.ts";
import { fromNewerVersion } from "../support/newer-version.ts";
import { type Checker, must } from "./checker.ts";
import { createWorld } from "./layers.ts";

const NAME = "survives the wire";
const SEEDS = 4;
/** Snapshots have their own frames, and a leadership transfer is rare and has no payload. */
const EXPECTED: readonly Message["kind"][] = [
  ...(["append", "append-reply", "heartbeat", "heartbeat-reply"] as const),
  ...(["vote", "vote-reply", "read-index", "read-index-reply"] as const),
];

/** Numbers of the fields of `RaftFrame` that are messages, and of theirs. */
const KINDS = Object.fromEntries([4, 5, 7, 8, 9, 10, 11, 12, 13].map((kind) => [kind, {}]));
const FRAME = { 2: { 1: { ...KINDS, 6: { 4: {} } } } };

test("every message of a run with faults survives encoding, also from a newer version", () => {
  const seen = new Set<Message["kind"]>();
  const survivesTheWire: Checker = {
    name: NAME,
    onSend: (_, message) => {
      seen.add(message.kind);
      const bytes = encodeBatch([message], 1 as UnixMillis);
      for (const sent of [bytes, fromNewerVersion(bytes, FRAME)]) {
        const arrived = plain(arrivedFrom(sent));
        must(Bun.deepEquals(arrived, plain(message)), NAME, () => JSON.stringify(message));
      }
    },
  };

  for (let seed = 0; seed < SEEDS; seed++) {
    const world = createWorld("core", seed);
    world.observer.use([survivesTheWire]);
    world.run();
  }

  expect(EXPECTED.filter((kind) => !seen.has(kind))).toEqual([]);
});

function arrivedFrom(bytes: Uint8Array): Message | null | undefined {
  const frame = decodeFrame(bytes);
  return frame.ok && frame.value.kind === "batch" ? frame.value.messages[0] : null;
}

/** Bytes come back as another class of bytes. */
function plain(message: Message | null | undefined): unknown {
  if (message?.kind !== "append") return message;
  const entries = message.entries.map((entry) => ({ ...entry, data: Buffer.from(entry.data) }));
  return { ...message, entries };
}
