import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statfsSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMissing } from "../../../tests/support/requirements.ts";
import { mountSmallDisk } from "../../../tests/support/small-disk.ts";
import type { Result } from "../../lib/result.ts";
import type { Done } from "../../platform/completion.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { SnapshotMeta } from "../../raft/types.ts";
import { FULL_BYTES } from "../disk/assess-disk.ts";
import { BOOTSTRAP } from "../testing/scratch-log.ts";
import { digestOf, writeSnapshotFile } from "./snapshot-bytes.ts";
import { SnapshotFiles } from "./snapshot-files.ts";

/**
 * Failures specific to files: corruption, truncation and unsafe paths. See also tests/contracts.
 */

let root: string;
let directory: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-snapshots-"));
  directory = join(root, "snapshots");
  writeSnapshotFile(directory, SNAPSHOT.id, BYTES);
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const BYTES = Uint8Array.from({ length: 200 }, (_, at) => at * 5);
const SNAPSHOT: SnapshotMeta = {
  ...BOOTSTRAP,
  id: "one",
  bytes: BYTES.length,
  sha256: digestOf(BYTES).sha256(),
};
const CORRUPT = { ok: false, error: { kind: "corrupt" } };

const awaited = <T>(start: (done: Done<T, StorageError>) => void) =>
  new Promise<Result<T, StorageError>>((resolve) => start(resolve));

const readIn = (store: SnapshotFiles, snapshot = SNAPSHOT) =>
  awaited<Uint8Array>((done) => store.readChunk(snapshot, 0, 1_000, done));

describe("a snapshot's file", () => {
  test("is rejected by the next process when any byte has changed", async () => {
    const path = join(directory, SNAPSHOT.id);
    for (let at = 0; at < BYTES.length; at++) {
      const corruptEntry = readFileSync(path);
      corruptEntry[at] = (corruptEntry[at] ?? 0) ^ (1 << (at % 8));
      writeFileSync(path, corruptEntry);
      expect(await readIn(new SnapshotFiles(directory))).toMatchObject(CORRUPT);
      writeFileSync(path, BYTES);
    }

    expect(await readIn(new SnapshotFiles(directory))).toEqual({ ok: true, value: BYTES });
  });

  test("is rejected with a specific message when it is shorter, longer or missing", async () => {
    const path = join(directory, SNAPSHOT.id);
    const containing = (text: string) => ({
      ok: false,
      error: { kind: "corrupt", detail: expect.stringContaining(text) },
    });

    truncateSync(path, 199);
    expect(await readIn(new SnapshotFiles(directory))).toMatchObject(containing("has 199 bytes"));
    appendFileSync(path, "xx");
    expect(await readIn(new SnapshotFiles(directory))).toMatchObject(containing("has 201 bytes"));
    rmSync(path);
    expect(await readIn(new SnapshotFiles(directory))).toMatchObject(containing("is missing"));
  });

  test("that becomes shorter while it is read is an error, never a shorter answer", async () => {
    const store = new SnapshotFiles(directory);
    await readIn(store);
    truncateSync(join(directory, SNAPSHOT.id), 100);

    expect(await readIn(store)).toMatchObject(CORRUPT);
  });

  test("that is corrupted after being read fails the next verification", async () => {
    const store = new SnapshotFiles(directory);
    await readIn(store);
    writeFileSync(join(directory, SNAPSHOT.id), BYTES.slice().reverse());

    expect(await awaited<void>((done) => store.verify(SNAPSHOT, done))).toMatchObject(CORRUPT);
    expect(await readIn(store)).toMatchObject(CORRUPT);
  });

  test("is private, and leaves nothing else behind", async () => {
    const store = new SnapshotFiles(directory);
    const writer = store.create("two");
    await awaited<void>((done) => writer.append(BYTES, done));
    await awaited(writer.finish.bind(writer));
    await awaited<void>((done) => store.receive({ ...SNAPSHOT, id: "three" }, 0, BYTES, done));
    await awaited<void>((done) => store.verify({ ...SNAPSHOT, id: "three" }, done));

    expect(readdirSync(directory).sort()).toEqual(["one", "three", "two"]);
    for (const name of ["two", "three"]) {
      expect(statSync(join(directory, name)).mode & 0o777).toBe(0o600);
    }
  });

  test("replaces a damaged file of the same name once it is complete", async () => {
    writeFileSync(join(directory, SNAPSHOT.id), "rotten");
    const store = new SnapshotFiles(directory);
    const received = () => awaited<number>((done) => store.received(SNAPSHOT, done));

    expect(await received()).toEqual({ ok: true, value: 0 });
    await awaited<void>((done) => store.receive(SNAPSHOT, 0, BYTES, done));
    expect(readFileSync(join(directory, SNAPSHOT.id), "utf8")).toBe("rotten");
    await awaited<void>((done) => store.verify(SNAPSHOT, done));

    expect(await readIn(store)).toEqual({ ok: true, value: BYTES });
  });
});

describe("a transfer", () => {
  test("that is corrupted between two processes fails verification at its end", async () => {
    const sent = { ...SNAPSHOT, id: "sent" };
    await awaited<void>((done) =>
      new SnapshotFiles(directory).receive(sent, 0, BYTES.subarray(0, 100), done),
    );
    const part = join(directory, "sent.part");
    const corruptEntry = readFileSync(part);
    corruptEntry[7] = (corruptEntry[7] ?? 0) ^ 4;
    writeFileSync(part, corruptEntry);

    const next = new SnapshotFiles(directory);
    await awaited<void>((done) => next.receive(sent, 100, BYTES.subarray(100), done));

    expect(await awaited<void>((done) => next.verify(sent, done))).toMatchObject(CORRUPT);
    expect(readdirSync(directory)).toEqual(["one"]);
  });

  test("restarts after a failed sync, because the contents on disk are unknown", async () => {
    const bytes = new Uint8Array(4 * 1024 * 1024).fill(7);
    const sha256 = digestOf(bytes).sha256();
    const sent = { ...SNAPSHOT, id: "sent", bytes: bytes.length, sha256 };
    const store = new SnapshotFiles(directory);
    const receive = () => awaited<void>((done) => store.receive(sent, 0, bytes, done));
    // Accepts every write, but cannot be synced.
    symlinkSync("/dev/null", join(directory, "sent.part"));

    expect(await receive()).toMatchObject({ ok: false, error: { kind: "io" } });
    expect(await receive()).toMatchObject({ ok: true });
    expect(await awaited<void>((done) => store.verify(sent, done))).toMatchObject({ ok: true });
  });

  test("restarts after unreadable bytes, which would otherwise block it permanently", async () => {
    const sent = { ...SNAPSHOT, id: "sent" };
    symlinkSync("/proc/self/mem", join(directory, "sent.part"));
    const begin = (store: SnapshotFiles) => awaited<number>((done) => store.received(sent, done));

    expect(await begin(new SnapshotFiles(directory))).toMatchObject({ error: { kind: "io" } });
    expect(await begin(new SnapshotFiles(directory))).toEqual({ ok: true, value: 0 });
  });

  test("never escapes its directory, whatever ID a peer sends", async () => {
    const store = new SnapshotFiles(directory);
    const names = ["../escaped", "..", ".", "a/b", "", ".hidden", "one.part", "one.tmp", "a\0b"];
    for (const id of [...names, "x".repeat(200)]) {
      const meta = { ...SNAPSHOT, id };
      const answers = await Promise.all([
        awaited<void>((done) => store.receive(meta, 0, BYTES, done)),
        awaited<number>((done) => store.received(meta, done)),
        awaited<void>((done) => store.verify(meta, done)),
        readIn(store, meta),
      ]);
      for (const answer of answers) {
        expect({ id, answer }).toMatchObject({ answer: { error: { kind: "foreign" } } });
      }
    }

    expect(readdirSync(root)).toEqual(["snapshots"]);
    expect(readdirSync(directory)).toEqual(["one"]);
  });
});

test("a snapshot with a chunk that did not fit is never finished and leaves no file", async () => {
  const store = new SnapshotFiles(directory);
  const writer = store.create("new");
  const inTheWay = join(directory, "new.tmp");
  mkdirSync(inTheWay);
  const first = await awaited<void>((done) => writer.append(BYTES, done));
  rmdirSync(inTheWay);

  const second = await awaited<void>((done) => writer.append(BYTES, done));
  const finished = await awaited(writer.finish.bind(writer));
  writer.abandon();
  await awaited<number>((done) => store.received(SNAPSHOT, done));

  expect([first.ok, second.ok, finished.ok]).toEqual([false, false, false]);
  expect(readdirSync(directory)).toEqual(["one"]);
});

test.skipIf(isMissing("root"))("writing a snapshot leaves free space for the log", async () => {
  const [size, chunk] = [32 * 1024 * 1024, new Uint8Array(1024 * 1024)];
  mountSmallDisk(directory, `size=${size}`);
  try {
    const writer = new SnapshotFiles(directory).create("new");
    let written: Result<void, StorageError> = { ok: true, value: undefined };
    while (written.ok) written = await awaited<void>((done) => writer.append(chunk, done));
    const { bavail, bsize } = statfsSync(directory);

    expect(written).toMatchObject({ error: { kind: "full" } });
    expect(bavail * bsize).toBeGreaterThanOrEqual(FULL_BYTES);
    expect(bavail * bsize).toBeLessThan(size);
  } finally {
    Bun.spawnSync(["umount", directory]);
  }
});

test("a snapshot that does not fit on the disk is rejected before the transfer", async () => {
  const store = new SnapshotFiles(directory);
  const huge = { ...SNAPSHOT, id: "huge", bytes: 2 ** 52 };

  const answer = await awaited<number>((done) => store.received(huge, done));

  expect(answer).toMatchObject({ ok: false, error: { kind: "full" } });
});

describe("an unreferenced snapshot", () => {
  test("is removed along with crash leftovers; one being created is kept", async () => {
    for (const name of ["old", "old.part", "crashed.tmp"])
      writeFileSync(join(directory, name), "x");
    const store = new SnapshotFiles(directory);
    const writer = store.create("new");
    await awaited<void>((done) => writer.append(BYTES, done));

    store.keepOnly(["one"]);
    await awaited<number>((done) => store.received(SNAPSHOT, done));

    expect(readdirSync(directory).sort()).toEqual(["new.tmp", "one"]);
    expect(await awaited(writer.finish.bind(writer))).toMatchObject({ ok: true });
  });
});

test("I/O errors are returned as values", async () => {
  const store = new SnapshotFiles(join(root, "nowhere"));

  const answer = await awaited<void>((done) => store.receive(SNAPSHOT, 0, BYTES, done));

  expect(answer).toMatchObject({ ok: false, error: { kind: "io" } });
});
