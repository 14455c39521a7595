import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { readRecording } from "../../../scripts/replay/read-recording.ts";
import type { Index } from "../../model/ids.ts";
import { recordedRaft } from "../../raft/recorded-raft.ts";
import type { Recorded, RecordKeeper } from "../../raft/recording.ts";
import { bootFrom, conf, peer, snapshotAt } from "../../raft/testing/cluster.ts";
import type { Raft } from "../../raft/types.ts";
import { FakeCluster } from "../../replica/testing/fake-cluster.ts";
import { Scratch } from "../testing/scratch-log.ts";
import { LastInputs } from "./last-inputs.ts";
import { previousOf, RecordingFile } from "./recording-file.ts";

const MAX_BYTES = 600_000;
const VERSION = "1.2.3";

let scratch: Scratch;
let path: string;

beforeEach(() => {
  scratch = new Scratch();
  path = join(scratch.directory, "n1.nlrec");
});
afterEach(() => scratch.remove());

/** A cluster of one, leading. */
function leaderKeptBy(keeper: RecordKeeper): Raft {
  const config = { id: peer(1), electionTicks: 10, heartbeatTicks: 1, rng: { below: () => 0 } };
  const raft = recordedRaft(config, bootFrom(snapshotAt(1, conf([1]))), [keeper]);
  raft.input({ kind: "campaign" });
  pump(raft);
  return raft;
}

function pump(raft: Raft): void {
  for (let due = raft.take(); due !== null; due = raft.take()) {
    const last = due.apply.at(-1);
    if (last !== undefined) raft.applied(last.index);
    if (due.persist !== null) raft.persisted(due.persist.seq);
  }
}

function propose(raft: Raft, count: number): void {
  for (let i = 0; i < count; i++) {
    raft.propose([new Uint8Array(200)]);
    pump(raft);
  }
}

function recordingIn(file: string) {
  const recording = readRecording(readFileSync(file));
  if (!recording.ok) throw new Error(recording.error);
  return recording.value;
}

const fileAt = (onFailed: (reason: string) => void = () => {}): RecordingFile =>
  new RecordingFile({ path, maxBytes: MAX_BYTES, version: VERSION, onFailed });

describe("a recording in files", () => {
  test("is complete after every turn and records the version that wrote it", () => {
    propose(leaderKeptBy(fileAt()), 10);

    const { version, events, tornBytes } = recordingIn(path);

    expect(version).toBe(VERSION);
    expect(tornBytes).toBe(0);
    expect(events[0]).toMatchObject({ kind: "start", from: { kind: "boot" } });
    expect(events.at(-1)).toEqual({ kind: "take", effects: null });
  });

  test("stays within its size limit, and each of its two files begins with a start event", () => {
    propose(leaderKeptBy(fileAt()), 1_200);

    const [previous, current] = [previousOf(path), path].map((file) => recordingIn(file));

    const bytes = statSync(path).size + statSync(previousOf(path)).size;
    expect(bytes).toBeGreaterThan(MAX_BYTES / 2);
    expect(bytes).toBeLessThan(1.3 * MAX_BYTES);
    expect(previous?.events[0]).toMatchObject({ kind: "start", from: { kind: "image" } });
    expect(current?.events[0]).toMatchObject({ kind: "start", from: { kind: "image" } });
  });

  test("a disk error ends the recording, not the node", () => {
    const reasons: string[] = [];
    path = join(scratch.directory, "missing", "n1.nlrec");

    const raft = leaderKeptBy(fileAt((reason) => reasons.push(reason)));
    propose(raft, 10);

    expect(reasons).toHaveLength(1);
    expect(reasons[0]).toContain("ENOENT");
    expect(raft.status().commit).toBe(12 as Index);
  });
});

describe("the recording of a node that halts", () => {
  /** A follower of three, and what its core was given since it began. */
  function recordedFollower() {
    const given: Recorded[] = [];
    const observer = { add: (event: Recorded) => given.push(event), wantsStart: () => false };
    const cluster = new FakeCluster(3, (nodeId) => {
      if (nodeId !== "n1") return {};
      return {
        campaigns: false,
        createRaft: (config, boot) => recordedRaft(config, boot, [fileAt(), observer]),
      };
    });
    cluster.start();
    cluster.leader();
    const [follower, member] = cluster.nodes;
    if (follower === undefined || member === undefined) throw new Error("three nodes");
    return { cluster, follower, member, given };
  }

  test("includes the disk failure and everything before it", async () => {
    const { cluster, follower, given } = recordedFollower();

    follower.store.failure = { kind: "io", detail: "gone" };
    // The next term has to be written.
    cluster.leader().replica.stop({ handOver: false }, () => {});
    cluster.world.advance(3_000);
    await endOfTurn();

    const { events } = recordingIn(path);
    const last = events.findLast(({ kind }) => kind === "input");
    expect(last).toMatchObject({ input: { kind: "storage-failed" } });
    expect(events).toHaveLength(given.length);
  });

  test("includes the turn in which the node accepted its removal", async () => {
    const { cluster, follower, member, given } = recordedFollower();

    cluster.network.cut(follower.peerId);
    cluster.world.advance(3_000);
    cluster.network.expel(follower.peerId, member.peerId);
    cluster.world.advance(7_000);
    await endOfTurn();

    const { events } = recordingIn(path);
    expect(follower.replica.status().role).toBe("halted");
    expect(given.at(-1)?.kind).not.toBe("take");
    expect(events).toHaveLength(given.length);
  });
});

/** What virtual time runs is one turn of the process. */
const endOfTurn = (): Promise<void> => Promise.resolve();

describe("the last inputs", () => {
  test("are written when an invariant breaks, and only then", () => {
    const lines: object[] = [];
    const raft = leaderKeptBy(
      new LastInputs({ path, version: VERSION, onBroken: (one) => lines.push(one) }),
    );
    propose(raft, 2_000);
    expect(existsSync(path)).toBe(false);

    expect(() => raft.persisted(1e9)).toThrow();

    const { events } = recordingIn(path);
    expect(lines).toEqual([{ path }]);
    expect(events[0]).toMatchObject({ kind: "start", from: { kind: "image" } });
    expect(events.at(-2)).toEqual({ kind: "input", input: { kind: "persisted", seq: 1e9 } });
    expect(events.at(-1)).toMatchObject({ kind: "broken" });
    expect(events.length).toBeLessThan(1_000);
  });
});
