import { describe, expect, test } from "bun:test";
import type { NodeId } from "../../engine/model/ids.ts";
import { createRaft, restoreRaft } from "../../engine/raft/raft.ts";
import { recordedRaft } from "../../engine/raft/recorded-raft.ts";
import type { Recorded, RecordKeeper } from "../../engine/raft/recording.ts";
import { Chaos } from "../../engine/raft/testing/chaos.ts";
import { bootFrom, conf, peer, snapshotAt } from "../../engine/raft/testing/cluster.ts";
import type { RaftConfig } from "../../engine/raft/types.ts";
import { FakeCluster } from "../../engine/replica/testing/fake-cluster.ts";
import { RecordingWriter } from "../../engine/storage/recording/recording-codec.ts";
import { runsTier } from "../../tests/support/tier.ts";
import type { Kept } from "./read-recording.ts";
import { readRecording } from "./read-recording.ts";
import { type Makers, replay } from "./replay.ts";

const STEPS = 6_000;

/** Restarts the recording after this many events. */
class Tape implements RecordKeeper {
  readonly files: Recorded[][] = [];
  readonly #length: number;

  constructor(length: number) {
    this.#length = length;
  }

  add(event: Recorded): void {
    if (event.kind === "start") this.files.push([]);
    this.files.at(-1)?.push(event);
  }

  wantsStart(): boolean {
    return (this.files.at(-1)?.length ?? 0) >= this.#length;
  }
}

function fileOf(events: readonly Recorded[]): Uint8Array {
  const writer = new RecordingWriter();
  return Buffer.concat([writer.header("0.0.0"), ...events.map((event) => writer.event(event))]);
}

function eventsIn(file: Uint8Array): readonly Kept[] {
  const recording = readRecording(file);
  if (!recording.ok) throw new Error(recording.error);
  return recording.value.events;
}

/**
 * Recordings of every process of five nodes under membership changes, snapshots, crashes and
 * damage.
 */
function chaosTapes(seed: number): readonly (readonly Recorded[])[] {
  const tapes: Tape[] = [];
  const chaos = new Chaos(seed, (config, boot) => {
    const tape = new Tape(80);
    tapes.push(tape);
    return recordedRaft(config, boot, [tape]);
  });
  chaos.run(STEPS);
  return tapes.flatMap(({ files }) => files);
}

const longestOf = (tapes: readonly (readonly Recorded[])[]): readonly Recorded[] =>
  tapes.reduce((longest, tape) => (tape.length > longest.length ? tape : longest), []);

/** Simulates a different version of the code, which waits one tick longer before campaigning. */
const patient = (config: RaftConfig): RaftConfig => ({
  ...config,
  electionTicks: config.electionTicks + 1,
});
const otherCode: Makers = {
  create: (config, boot) => createRaft(patient(config), boot),
  restore: (config, image) => restoreRaft(patient(config), image),
};

describe("a recorded run", () => {
  test("is replayed bit for bit, from process start and from a later image", () => {
    const starts = { boot: 0, image: 0 };
    const seeds = runsTier("ci") ? 6 : 2;
    for (let seed = 0; seed < seeds; seed++) {
      for (const events of chaosTapes(seed)) {
        const [first] = events;
        if (first?.kind === "start") starts[first.from.kind] += 1;

        const outcome = replay(eventsIn(fileOf(events)));

        expect(outcome, `seed ${seed}`).toEqual({ count: events.length, end: { kind: "equal" } });
      }
    }
    expect(starts.boot).toBeGreaterThan(5 * seeds);
    expect(starts.image).toBeGreaterThan(5 * seeds);
  });

  test("an image in the middle is exactly what the replay reached by then", () => {
    const tape = new Tape(80);
    let isFirst = true;
    const chaos = new Chaos(3, (config, boot) => {
      const keepers = isFirst ? [tape] : [];
      isFirst = false;
      return recordedRaft(config, boot, keepers);
    });
    chaos.run(STEPS);
    const life = tape.files.flat();

    const outcome = replay(eventsIn(fileOf(life)));

    expect(tape.files.length).toBeGreaterThan(1);
    expect(outcome).toEqual({ count: life.length, end: { kind: "equal" } });
  });

  test("diverges when replayed by different code", () => {
    const tapes = chaosTapes(1);

    const different = tapes.filter(
      (events) => replay(eventsIn(fileOf(events)), { makers: otherCode }).end.kind === "different",
    );

    expect(different.length).toBeGreaterThan(0);
  });

  test("stops before the requested event", () => {
    const events = longestOf(chaosTapes(2));
    const seen: number[] = [];

    const outcome = replay(eventsIn(fileOf(events)), { until: 5, onEvent: (at) => seen.push(at) });

    expect(seen).toEqual([0, 1, 2, 3, 4]);
    expect(outcome).toEqual({ count: 5, end: { kind: "equal" } });
  });
});

describe("replicas on a network", () => {
  test("every node of a cluster with kills and transfers can be replayed", () => {
    const tapes: Tape[] = [];
    const cluster = new FakeCluster(3, () => ({
      createRaft: (config, boot) => {
        const tape = new Tape(10_000);
        tapes.push(tape);
        return recordedRaft(config, boot, [tape]);
      },
    }));
    cluster.start();
    for (let round = 0; round < 3; round++) {
      const leader = cluster.leader();
      for (let i = 0; i < 20; i++) leader.replica.propose(DRAIN, () => {});
      cluster.world.advance(300);
      const next = cluster.nodes.find((node) => node !== leader) ?? leader;
      leader.replica.transferLeader(next.peerId, () => {});
      cluster.world.advance(500);
      const dead = cluster.leader();
      dead.replica.stop({ handOver: false }, () => {});
      cluster.world.advance(1_000);
      cluster.restart(dead);
    }

    const outcomes = tapes.flatMap(({ files }) =>
      files.map((events) => replay(eventsIn(fileOf(events))).end.kind),
    );

    expect(outcomes).toEqual(Array.from({ length: 6 }, () => "equal" as const));
  });
});

const DRAIN = {
  principal: "user/test:admin",
  body: {
    kind: "drain-node",
    nodeId: "n1" as NodeId,
    deadlineMillis: 1_000,
    message: "",
  },
} as const;

describe("the file", () => {
  test("any flipped byte is noticed", () => {
    const events = longestOf(chaosTapes(1));
    const file = fileOf(events.slice(0, 60));

    for (let at = 0; at < file.length; at += 7) {
      const flipped = new Uint8Array(file);
      flipped[at] = (flipped[at] ?? 0) ^ 0x10;
      const read = readRecording(flipped);
      // A corrupt length can only point past the end, and then the omitted bytes are reported.
      const isNoticed = !read.ok || read.value.tornBytes > 0;
      expect(isNoticed, `byte ${at}`).toBe(true);
    }
  });

  test("one that ends in the middle of an event is replayed up to there", () => {
    const events = longestOf(chaosTapes(1));
    const file = fileOf(events.slice(0, 60));

    const recording = readRecording(file.subarray(0, file.length - 3));

    if (!recording.ok) throw new Error(recording.error);
    expect(recording.value.tornBytes).toBeGreaterThan(0);
    expect(replay(recording.value.events)).toEqual({ count: 59, end: { kind: "equal" } });
  });
});

describe("a broken invariant", () => {
  test("breaks again when it is replayed", () => {
    const tape = new Tape(1_000);
    const config: RaftConfig = {
      id: peer(1),
      electionTicks: 10,
      heartbeatTicks: 1,
      rng: { below: () => 3 },
    };
    const raft = recordedRaft(config, bootFrom(snapshotAt(1, conf([1]))), [tape]);
    raft.input({ kind: "campaign" });
    raft.take();
    expect(() => raft.persisted(99)).toThrow();
    const events = tape.files.flat();

    const outcome = replay(eventsIn(fileOf(events)));

    expect(outcome.count).toBe(events.length);
    expect(outcome.end.kind).toBe("broke-again");
    const elsewhere = replay(eventsIn(fileOf(events.toSpliced(-2, 1))));
    expect(elsewhere.end.kind).toBe("different");
  });
});
