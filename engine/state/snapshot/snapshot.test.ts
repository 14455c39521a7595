import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { runsTier } from "../../../tests/support/tier.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { PeerId, UnixMillis } from "../../model/ids.ts";
import { apply } from "../apply.ts";
import type { ClusterView } from "../cluster-state.ts";
import { type ClusterState, createState } from "../create-state.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { ByteReader, ByteWriter } from "../store/snapshot-bytes.ts";
import { clusterWith, NODES, steps, take, wantedJobs } from "../testing/random-steps.ts";
import { job, node, nodeInfo, START, specWith, TestCluster } from "../testing/test-cluster.ts";
import { closeFrame, FRAME_BYTES, openFrame, type SECTIONS } from "./snapshot-frames.ts";
import { decodeState, StateLoader } from "./state-loader.ts";
import { encodeState, StateWalk } from "./state-walk.ts";

/** Everything that the view exposes, in iteration order. */
function seen(state: ClusterView) {
  const times = [0, 1, 60_000, 10_000_000].map((later) => (state.appliedAt + later) as UnixMillis);
  const jobs = [...state.jobs.values()];
  return structuredClone({
    scalars: [state.clusterId, state.clusterName, state.featureLevel, state.appliedIndex],
    appliedAt: state.appliedAt,
    hash: state.stateHash(),
    counts: state.counts,
    jobs: jobs.map((job) => ({ ...job, spec: [job.spec.hash, ...job.spec.bytes] })),
    attempts: jobs.map(({ id }) => state.attemptsOf(id)),
    nodes: [...state.nodes.values()],
    members: [state.nextPeerId, [...state.joinTokens.values()], [...state.formerNodes.values()]],
    live: [...state.nodes.keys()].map((id) => state.liveAttempts(id)),
    pending: [...state.pending()].map(({ id }) => id),
    ready: times.map((at) => [...state.ready(at)].map(({ id }) => id)),
    due: times.map((at) => state.nextDueAt(at)),
    newestFirst: [...state.newestFirst()].map(({ id }) => id),
    prefixes: ["", "0000", "000000000001"].map((prefix) =>
      state.findByPrefix(prefix, 3).map(({ id }) => id),
    ),
  });
}

/** Feeds chunks of `chunkBytes` and reads `records` at a time. */
function load(bytes: Uint8Array, options: { chunkBytes: number; records: number }): ClusterState {
  const loader = new StateLoader();
  let fed = 0;
  for (;;) {
    const worked = loader.work(options.records);
    if (!worked.ok) throw new Error(worked.error);
    if (worked.value === "more-work") continue;
    if (fed === bytes.length) break;
    loader.feed(bytes.slice(fed, fed + options.chunkBytes));
    fed = Math.min(bytes.length, fed + options.chunkBytes);
  }
  const loaded = loader.loaded();
  if (!loaded.ok) throw new Error(loaded.error);
  return loaded.value;
}

function joined(chunks: readonly Uint8Array[]): Uint8Array {
  return new Uint8Array(Buffer.concat(chunks));
}

function rejectionOf(bytes: Uint8Array): string {
  const decoded = decodeState(bytes);
  return decoded.ok ? "" : decoded.error;
}

describe("a snapshot", () => {
  test("of a changing state equals the state at its start, and behaves the same", async () => {
    const slices = fc.array(fc.nat({ max: 1 }), { minLength: 1, maxLength: 30 });
    const reading = fc.record({
      chunkBytes: fc.integer({ min: 1, max: 400 }),
      records: fc.integer({ min: 1, max: 5 }),
    });
    let sawKept = 0;
    await fc.assert(
      fc.property(wantedJobs, steps, fc.nat({ max: 30 }), slices, reading, (...values) => {
        const [wanted, all, begin, records, how] = values;
        const cluster = clusterWith(wanted);
        for (const step of all.slice(0, begin)) take(cluster, step);
        const start = seen(cluster.state);
        const afterStart = cluster.entries.length;

        const walk = new StateWalk(cluster.state);
        const chunks: Uint8Array[] = [];
        all.slice(begin).forEach((step, i) => {
          const count = records[i % records.length] ?? 0;
          const chunk = count === 0 ? null : walk.next(count);
          if (chunk !== null) chunks.push(chunk);
          take(cluster, step);
          sawKept += walk.keptCount;
        });
        for (let chunk = walk.next(2); chunk !== null; chunk = walk.next(2)) chunks.push(chunk);
        const loaded = load(joined(chunks), how);

        expect(seen(loaded)).toEqual(start);
        for (const entry of cluster.entries.slice(afterStart)) {
          expect(apply(loaded, entry).ok).toBe(true);
        }
        expect(seen(loaded)).toEqual(seen(cluster.state));
      }),
      // The count below must not depend on luck.
      { numRuns: runsTier("ci") ? 120 : 30, seed: 1 },
    );
    expect(sawKept).toBeGreaterThan(500);
  });

  test("of a bootstrap state starts a new cluster", () => {
    const members = [nodeInfo(1), nodeInfo(2)];
    const founded = createState({ clusterId: "c1", clusterName: "test", at: START, members });

    const loaded = decodeState(encodeState(founded));

    expect(loaded.ok && seen(loaded.value)).toEqual(seen(founded));
  });

  test("keeps join tokens, former nodes and the next peer id", () => {
    const cluster = new TestCluster({ nodes: 4 });
    for (const [tokenId, uses] of [
      ["t1", 1],
      ["t2", 3],
    ] as const) {
      const token = { tokenId, secretHash: "ab12", lifetimeMillis: 9_000, uses };
      cluster.run({ kind: "create-join-token", role: "server", ...token });
    }
    cluster.run({ kind: "revoke-join-token", tokenId: "t2" });
    cluster.run({ kind: "set-seat", nodeId: node(2), seat: "learner" });
    for (const number of [3, 4]) {
      cluster.run({ kind: "leave-node", nodeId: node(number), deadlineMillis: 1_000 });
    }
    cluster.run({ kind: "forget-node", nodeId: node(4) });

    for (const records of [1, 2, 1_000]) {
      const walk = new StateWalk(cluster.state);
      const chunks: Uint8Array[] = [];
      for (let chunk = walk.next(records); chunk !== null; chunk = walk.next(records)) {
        chunks.push(chunk);
      }
      const loaded = load(joined(chunks), { chunkBytes: 7, records });

      expect(seen(loaded)).toEqual(seen(cluster.state));
      expect(loaded.nextPeerId).toBe(5 as PeerId);
    }
  });

  test("produces the same facts for later entries, in the same order", () => {
    const cluster = new TestCluster({ nodes: NODES });
    for (let number = 1; number <= 6; number++) cluster.submit(number, { onLost: "rerun" });
    // Assigned out of submission order: a restored node must lose them in the same order.
    for (const number of [5, 2, 6, 1]) cluster.assign(number);
    const loaded = load(encodeState(cluster.state), { chunkBytes: 100, records: 1 });

    const { facts } = cluster.mark(1, "lost");

    const entry = cluster.entries.at(-1);
    const applied = entry && apply(loaded, entry);
    expect(applied?.ok && applied.value.facts).toEqual(facts);
  });

  test("writes equal specs once, and loads them as one record", () => {
    const cluster = new TestCluster();
    for (let number = 1; number <= 100; number++) cluster.submit(number, { name: "x".repeat(64) });

    const bytes = encodeState(cluster.state);

    expect(bytes.length).toBeLessThan(100 * 60);
    const loaded = decodeState(bytes);
    const specs = new Set(loaded.ok ? [...loaded.value.jobs.values()].map(({ spec }) => spec) : []);
    expect(specs.size).toBe(1);
  });

  test("keeps more distinct specs than its window holds", () => {
    const cluster = new TestCluster();
    const submitted = Array.from({ length: 10_000 }, (_, i) => ({
      jobId: job(i),
      spec: encodeSpec(specWith({ name: `job ${i % 9_000}` })),
    }));
    cluster.change({ kind: "submit-jobs", jobs: submitted });

    const loaded = decodeState(encodeState(cluster.state));

    expect(loaded.ok && loaded.value.stateHash()).toBe(cluster.state.stateHash());
  });

  test("preserves every character of every string", () => {
    const cluster = new TestCluster({ nodes: 1 });
    cluster.start(1, { name: "Grüße 🎉 \u0000" });
    cluster.report(1, { end: "exited", exitCode: -1, detail: "\ufefféß漢字 🎉", signal: "ÜSR" });

    const loaded = decodeState(encodeState(cluster.state));

    expect(loaded.ok && seen(loaded.value)).toEqual(seen(cluster.state));
  });

  test("has frames of bounded size, however many records are requested", () => {
    const cluster = new TestCluster();
    for (let number = 1; number <= 9_000; number++) {
      cluster.submit(number, { command: ["echo", `${number}`.repeat(20)] });
    }

    const walk = new StateWalk(cluster.state);
    const lengths: number[] = [];
    for (let chunk = walk.next(1e6); chunk !== null; chunk = walk.next(1e6)) {
      lengths.push(chunk.length);
    }

    expect(lengths.length).toBeGreaterThan(5);
    expect(Math.max(...lengths)).toBeLessThan(FRAME_BYTES + 1024);
  });

  test("reuses a few buffers if they are returned", () => {
    const cluster = new TestCluster();
    for (let number = 1; number <= 9_000; number++) cluster.submit(number, { name: `${number}` });

    const walk = new StateWalk(cluster.state);
    const buffers: ArrayBuffer[] = [];
    for (let chunk = walk.next(1e6); chunk !== null; chunk = walk.next(1e6)) {
      buffers.push(chunk.buffer);
      walk.giveBack(chunk);
    }

    expect(buffers.length).toBeGreaterThan(7);
    expect(new Set(buffers).size).toBeLessThan(5);
  });

  test("that is aborted frees its records, and another can start", () => {
    const cluster = clusterWith([]);
    cluster.submit(1);
    const walk = new StateWalk(cluster.state);
    expect(() => new StateWalk(cluster.state)).toThrow("one walk at a time");

    walk.stop();
    cluster.cancel(1);

    expect(walk.keptCount).toBe(0);
    expect(walk.next(1)).toBeNull();
    expect(decodeState(encodeState(cluster.state)).ok).toBe(true);
  });
});

describe("a loader rejects with a message", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1);
  const whole = encodeState(cluster.state);

  const changed = (at: number, byte: number): Uint8Array => {
    const bytes = whole.slice();
    bytes[at] = byte;
    return bytes;
  };

  test("data that is not a snapshot, or has a newer format", () => {
    expect(rejectionOf(changed(0, 0))).toBe("this is not a snapshot of an nl cluster");
    expect(rejectionOf(changed(8, 9))).toContain(
      "format 9, but this version reads 1: upgrade this node",
    );
  });

  test("a higher feature level", () => {
    const later = new TestCluster();
    later.state.raiseFeatureLevel(FEATURE_LEVEL + 1);

    expect(rejectionOf(encodeState(later.state))).toContain(
      `feature level ${FEATURE_LEVEL + 1}, but this version supports ${FEATURE_LEVEL}`,
    );
  });

  test("every single changed byte", () => {
    for (let at = 0; at < whole.length; at++) {
      const rejection = rejectionOf(changed(at, (whole[at] ?? 0) ^ 0x10));
      expect(`${at}: ${rejection}`).toMatch(/damaged|not a snapshot|format/);
    }
  });

  test("every truncation, and trailing bytes", () => {
    for (let length = 0; length < whole.length; length++) {
      expect(rejectionOf(whole.slice(0, length))).not.toBe("");
    }
    expect(rejectionOf(joined([whole, whole.slice(12)]))).toContain("trailing data");
    expect(rejectionOf(joined([whole, Uint8Array.of(1)]))).not.toBe("");
  });

  test("well-formed records that do not match the state hash", () => {
    const other = new TestCluster({ nodes: 1 });
    other.start(1);
    const walk = new StateWalk(other.state);
    const chunks: Uint8Array[] = [];
    for (let chunk = walk.next(9); chunk !== null; chunk = walk.next(9)) chunks.push(chunk);
    cluster.cancel(1);
    const end = framesOf(encodeState(cluster.state)).at(-1);

    const forged = joined([...chunks.slice(0, -1), end ?? new Uint8Array()]);

    expect(rejectionOf(forged)).toBe(
      "the snapshot is damaged: it has records that do not match its trailer",
    );
  });

  test("an unknown section", () => {
    const writer = new ByteWriter();
    openFrame(writer, 77 as typeof SECTIONS.end);
    const unknown = closeFrame(writer);
    const head = whole.slice(0, 12 + (framesOf(whole)[0]?.length ?? 0));

    expect(rejectionOf(joined([head, unknown]))).toContain("an unknown section 77: upgrade");
  });
});

describe("the fields of records", () => {
  test("round-trip", async () => {
    await fc.assert(
      fc.property(fc.array(fc.maxSafeNat()), fc.array(fc.string({ unit: "grapheme" })), (n, t) => {
        const writer = new ByteWriter();
        for (const number of n) writer.number(number);
        for (const text of t) writer.text(text);
        for (const text of [...t, ...t]) writer.word(text);
        const reader = new ByteReader();
        reader.open(writer.take());

        expect(n.map(() => reader.number())).toEqual(n);
        expect(t.map(() => reader.text())).toEqual(t);
        expect([...t, ...t].map(() => reader.word())).toEqual([...t, ...t]);
        expect([reader.isAtEnd, reader.isBroken]).toEqual([true, false]);
      }),
    );
  });

  test("are empty past the end, and the reader is marked broken", () => {
    const reader = new ByteReader();
    reader.open(Uint8Array.of(200));

    expect([reader.number(), reader.text(), reader.word()]).toEqual([72, "", ""]);
    expect(reader.isBroken).toBe(true);
  });
});

/** Splits a snapshot into frames. */
function framesOf(bytes: Uint8Array): readonly Uint8Array[] {
  const frames: Uint8Array[] = [];
  for (let at = 12; at < bytes.length;) {
    const length = 9 + new DataView(bytes.buffer, bytes.byteOffset).getUint32(at, true);
    frames.push(bytes.slice(at, at + length));
    at += length;
  }
  return frames;
}
