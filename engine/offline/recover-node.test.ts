import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { flipped } from "../../tests/support/corruption.ts";
import { isMissing } from "../../tests/support/requirements.ts";
import { seeded } from "../../tests/support/seeded.ts";
import { mountSmallDisk } from "../../tests/support/small-disk.ts";
import type { Result } from "../lib/result.ts";
import { OBJECT_STORE } from "../model/blobs/blob-id.ts";
import { OLDEST_LEVEL } from "../model/feature-level.ts";
import type { Index, JobId, NodeId, PeerId, Term, UnixMillis } from "../model/ids.ts";
import { newNodes } from "../node/create-cluster.ts";
import { createRaft } from "../raft/raft.ts";
import type { Entry } from "../raft/types.ts";
import {
  OBJECT_STORE_STATE,
  objectStoreOf,
  UNUSED_OBJECT_STORE,
} from "../state/blobs/object-store.ts";
import { encodeCommand } from "../state/command-codec.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { decodeState } from "../state/snapshot/state-loader.ts";
import { job, specWith } from "../state/testing/test-cluster.ts";
import { initDataDirectory, initJoinedDirectory, readIdentity } from "../storage/data-directory.ts";
import { BALLAST_BYTES } from "../storage/disk/assess-disk.ts";
import { makeBallast } from "../storage/disk/ballast.ts";
import { SqliteLog } from "../storage/sqlite-log.ts";
import { examineNode } from "./examine-node.ts";
import { recoverNode } from "./recover-node.ts";
import { openStoppedNode } from "./stopped-node.ts";

const NOW = 1_800_000_000_000 as UnixMillis;
const SELF = { nodeId: "n1" as NodeId, peerId: 1 as PeerId };
const LAST = 40;
const TERM = 3;

let root: string;
let directory: string;

/** One of three: forty entries of term 3, of which thirty are known as committed. */
function createNode(featureLevel: number): void {
  directory = join(root, `n1-level-${featureLevel}`);
  const members = [1, 2, 3].map((n) => ({
    nodeId: `n${n}` as NodeId,
    peerId: n as PeerId,
    storeId: `store-${n}`,
    rpcAddress: `10.0.0.${n}:7171`,
    httpAddress: `10.0.0.${n}:7181`,
  }));
  const bootstrap = { clusterId: "dev-1", clusterName: "dev", at: NOW, members, featureLevel };
  const [own] = newNodes(bootstrap);
  if (own === undefined) throw new Error("a node for each member");
  value(initDataDirectory({ ...own, directory }));
  const { log } = reopened();
  const entries = Array.from({ length: LAST - 1 }, (_, at) => drain(at + 2));
  const hardState = { term: TERM as Term, votedFor: 2 as PeerId, commit: 30 as Index };
  value(log.write([{ seq: 1, hardState, entries, snapshot: null, fsync: true, isRepair: false }]));
  value(log.close());
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-recover-"));
  createNode(OLDEST_LEVEL);
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

describe("examining a node that is stopped", () => {
  test("finds nothing wrong with intact data, and changes nothing", () => {
    const before = contents();

    const { files, verdict, node } = examineNode(directory);

    expect(verdict).toBe("starts-whole");
    expect(files.map(({ file, state }) => `${file} ${state}`)).toEqual([
      "log.sqlite whole",
      "mark whole",
      "snapshots/founding whole",
    ]);
    expect(node).toMatchObject({ self: SELF, lastIndex: LAST, commitIndex: 30, term: TERM });
    expect(node?.others.map(({ nodeId, address }) => `${nodeId} ${address}`)).toEqual([
      "n2 10.0.0.2:7171",
      "n3 10.0.0.3:7171",
    ]);
    expect(contents()).toEqual(before);
  });

  test("explains a missing mark and a missing log", () => {
    rmSync(join(directory, "mark"));
    const withoutMark = examineNode(directory);
    rmSync(join(directory, "log.sqlite"));
    const withoutBoth = examineNode(directory);

    expect(withoutMark).toMatchObject({ verdict: "starts-damaged" });
    expect(withoutMark.files[1]).toMatchObject({ file: "mark", state: "missing" });
    expect(withoutBoth).toMatchObject({ verdict: "refuses", node: null });
    expect(withoutBoth.files[0]).toMatchObject({ file: "log.sqlite", state: "missing" });
    expect(withoutBoth.files[0]?.detail).toContain(directory);
  });

  test("reports that a node with an empty log can start, since the leader sends everything", () => {
    const joined = join(root, "n4");
    const identity = { clusterId: "dev-1", nodeId: "n4" as NodeId, peerId: 4 as PeerId };
    value(initJoinedDirectory({ directory: joined, storeId: "store-4", ...identity }));
    const fresh = examineNode(joined);
    // A node that lost its snapshot and was started since then restarts in the same way.
    rmSync(join(directory, "snapshots", "founding"));
    const monotonicMillis = () => 0;
    const rule = { snapshotFile: "must-be-whole", monotonicMillis } as const;
    const log = new SqliteLog({ directory, expected: null, ...rule });
    value(log.boot());
    value(log.close());
    const waiting = examineNode(directory);

    expect(fresh).toMatchObject({ verdict: "starts-whole", files: [{ state: "whole" }, {}] });
    expect(waiting).toMatchObject({ verdict: "starts-damaged", files: [{ state: "damaged" }, {}] });
  });

  test("reports that startup rebuilds a corrupt file whose entries are intact", () => {
    const path = join(directory, "log.sqlite");
    const bytes = readFileSync(path);
    const freePageCount = 39;
    bytes[freePageCount] = 1;
    writeFileSync(path, bytes);

    const { verdict, files } = examineNode(directory);

    expect(verdict).toBe("starts-whole");
    expect(files[0]).toMatchObject({
      state: "damaged",
      detail: expect.stringContaining("rebuilds"),
    });
    expect(readFileSync(path)).toEqual(bytes);
  });

  test("does not report data from a newer version as damaged", () => {
    const { log } = reopened();
    const entry = { ...drain(LAST + 1), data: drainAt(99, LAST + 1) };
    value(
      log.write([
        { seq: 1, hardState: null, entries: [entry], snapshot: null, fsync: true, isRepair: false },
      ]),
    );
    value(log.close());

    const { verdict, files } = examineNode(directory);

    expect(verdict).toBe("needs-later-nl");
    expect(files[0]).toMatchObject({ state: "whole", detail: expect.stringContaining("upgrade") });
  });

  test("distinguishes a corrupt log from a corrupt snapshot, and changes nothing", () => {
    const draw = seeded(7);
    const outcomes = new Set<string>();
    for (const file of ["log.sqlite", "snapshots/founding"]) {
      const path = join(directory, file);
      const original = new Uint8Array(readFileSync(path));
      for (let at = 0; at < 40; at++) {
        writeFileSync(path, flipped(original, draw).bytes ?? "");
        const before = contents();
        const { verdict, files } = examineNode(directory);
        outcomes.add(`${file} ${verdict}`);
        expect(files.every(({ detail }) => !/\n|nl-examine/.test(detail))).toBe(true);
        expect(contents()).toEqual(before);
      }
      writeFileSync(path, original);
    }

    expect([...outcomes]).toContain("log.sqlite starts-damaged");
    expect([...outcomes]).toContain("snapshots/founding starts-damaged");
    expect([...outcomes]).not.toContain("snapshots/founding starts-whole");
  });
});

describe("a node that is recovered", () => {
  test("is the only voter, keeps all that its log had, and elects itself", () => {
    const { term, firstIndex, lastIndex } = recover();
    const { log, boot } = reopened();

    const raft = createRaft(
      { id: SELF.peerId, electionTicks: 10, heartbeatTicks: 1, rng: { below: () => 0 } },
      boot,
    );
    for (let tick = 0; tick < 20; tick++) {
      raft.tick();
      for (let due = raft.take(); due !== null; due = raft.take()) {
        if (due.persist !== null) raft.persisted(due.persist.seq);
      }
    }

    expect(term).toBe((TERM + 1) as Term);
    // Fences of the part of the log that was lost may be higher than its own end.
    expect(firstIndex).toBeGreaterThan(LAST + 1_000_000);
    expect(boot).toMatchObject({ damaged: false, lastIndex });
    expect(raft.status()).toMatchObject({
      role: "leader",
      term: TERM + 2,
      conf: { voters: [1], votersOutgoing: [], learners: [] },
      commit: lastIndex + 1,
    });
    log.close();
  });

  test("records the other members as leaving, and the recovery in its log", () => {
    const { firstIndex } = recover();
    const node = value(openStoppedNode(directory, SELF));
    const read = value(node.log.entries(firstIndex, (firstIndex + 1) as Index, 1e6));
    node.log.close();

    const raftRoles = [...node.state.nodes.values()].map(({ id, seat }) => `${id} ${seat}`);
    const [first] = read === "compacted" ? [] : read;
    expect(raftRoles).toEqual(["n1 voter", "n2 leaving", "n3 leaving"]);
    expect(new TextDecoder().decode(first?.data)).toContain("nl cluster recover at 2027-01-15");
  });

  test("has a new store ID, which joining nodes also see", () => {
    recover("another");
    const { log, boot } = reopened();
    const old = value(log.entries(LAST as Index, (LAST + 1) as Index, 1e6));
    log.close();
    const path = join(directory, "snapshots", boot.snapshot?.id ?? "");
    const { nodes } = value(decodeState(readFileSync(path)));

    expect(value(readIdentity(directory)).storeId).toBe("another");
    // No node replays the entries that still have the old store ID.
    expect(old).toBe("compacted");
    expect(nodes.get(SELF.nodeId)?.storeId).toBe("another");
    expect(nodes.get("n3" as NodeId)?.drain?.deadlineAt).toBe((NOW + LAST) as UnixMillis);
  });

  test("keeps every entry of a node below the oldest level, which the frozen machine applies", () => {
    createNode(OLDEST_LEVEL - 1);
    const submitted = appendSubmission();

    recover();

    const { state, conf, log } = value(openStoppedNode(directory, SELF));
    log.close();
    expect(state.featureLevel).toBe(OLDEST_LEVEL - 1);
    expect([...state.jobs.keys()]).toEqual([submitted]);
    expect(conf.voters).toEqual([SELF.peerId]);
  });

  test("only reads the old directory of object storage, in which the others may still delete", () => {
    const location = "s3://bucket/dev-1-abc";
    const before = value(openStoppedNode(directory, SELF));
    before.state
      .table(OBJECT_STORE_STATE)
      .put({ ...UNUSED_OBJECT_STORE, id: OBJECT_STORE, location });
    value(recoverNode(before, NOW, "another"));
    before.log.close();

    const after = value(openStoppedNode(directory, SELF));
    after.log.close();

    expect(objectStoreOf(after.state)).toMatchObject({ location: "", formerLocations: [location] });
  });

  test("is no longer damaged, and a second recovery adds only one entry", () => {
    rmSync(join(directory, "mark"));
    expect(examineNode(directory).verdict).toBe("starts-damaged");

    recover();
    const after = examineNode(directory);
    const { firstIndex, lastIndex } = recover();

    expect(after).toMatchObject({ verdict: "starts-whole", node: { others: [] } });
    expect(lastIndex).toBe(firstIndex);
  });

  test("keeps the damaged log, because no leader can resend the truncated entries", () => {
    const path = join(directory, "log.sqlite");
    const bytes = readFileSync(path);
    const at = bytes.lastIndexOf("user/alice");
    bytes[at] = (bytes[at] ?? 0) ^ 1;
    writeFileSync(path, bytes);

    recover();

    expect(readFileSync(join(directory, "log.damaged.sqlite")).includes("user/alice")).toBe(true);
    expect(examineNode(directory).verdict).toBe("starts-whole");
  });
});

test.skipIf(isMissing("root"))(
  "a node on a full disk is examined and opened with the space of its ballast",
  async () => {
    const disk = join(root, "disk");
    const { TMPDIR: tmpdirBefore } = process.env;
    mkdirSync(disk);
    mountSmallDisk(disk, "size=70m");
    try {
      cpSync(directory, disk, { recursive: true });
      await makeBallast(disk, { triedBytes: BALLAST_BYTES, keptBytes: BALLAST_BYTES });
      Bun.spawnSync(["dd", "if=/dev/zero", `of=${join(disk, "rest")}`, "bs=64k"]);

      // As when everything is on one disk.
      process.env["TMPDIR"] = disk;
      const { verdict } = examineNode(disk);
      const opened = openStoppedNode(disk, SELF);
      if (opened.ok) opened.value.log.close();

      expect(verdict).toBe("starts-whole");
      expect(opened).toMatchObject({ ok: true });
    } finally {
      if (tmpdirBefore === undefined) delete process.env["TMPDIR"];
      else process.env["TMPDIR"] = tmpdirBefore;
      Bun.spawnSync(["umount", disk]);
    }
  },
);

function recover(storeId = "new-store") {
  const node = value(openStoppedNode(directory, SELF));
  const done = value(recoverNode(node, NOW, storeId));
  value(node.log.close());
  return done;
}

function reopened() {
  const log = new SqliteLog({ directory, expected: null, monotonicMillis: () => 0 });
  return { log, boot: value(log.boot()) };
}

function appendSubmission(): JobId {
  const jobs = [{ jobId: job(1), spec: encodeSpec(specWith()) }];
  const body = { kind: "submit-jobs", jobs } as const;
  const data = encodeCommand({ level: 1, at: NOW, principal: "user/alice", body });
  const entries = [{ ...drain(LAST + 1), data }];
  const { log } = reopened();
  value(
    log.write([{ seq: 1, hardState: null, entries, snapshot: null, fsync: true, isRepair: false }]),
  );
  value(log.close());
  return job(1);
}

const drain = (index: number): Entry => ({
  index: index as Index,
  term: TERM as Term,
  kind: "normal",
  data: drainAt(1, index),
});

const drainAt = (level: number, deadlineMillis: number): Uint8Array =>
  encodeCommand({
    level,
    at: NOW,
    principal: "user/alice",
    body: { kind: "drain-node", nodeId: "n3" as NodeId, deadlineMillis, message: "" },
  });

function contents(): readonly (readonly [string, string])[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((found) => found.isFile())
    .map((found) => join(found.parentPath, found.name))
    .map((path) => [path, Bun.hash(readFileSync(path)).toString()] as const)
    .sort();
}

function value<T, E>(result: Result<T, E>): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
