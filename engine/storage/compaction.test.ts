import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { cpSync, existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Result } from "../lib/result.ts";
import type { Index, Term } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { StorageError } from "../platform/log-store.ts";
import type { SnapshotMeta } from "../raft/types.ts";
import { digestOf } from "./snapshots/snapshot-bytes.ts";
import { SnapshotFiles } from "./snapshots/snapshot-files.ts";
import type { SqliteLog } from "./sqlite-log.ts";
import {
  BOOTSTRAP,
  entry,
  type HandClock,
  hardState,
  job,
  logIn,
  must,
  openLogIn,
  Scratch,
} from "./testing/scratch-log.ts";

/** Snapshots and the log together: a crash always leaves the old state or the new one. */

let scratch: Scratch;
let clock: HandClock;

beforeEach(() => {
  scratch = new Scratch();
  clock = { millis: 0 };
});
afterEach(() => scratch.remove());

const BYTES = new TextEncoder().encode("the state at some index, as some node wrote it");
const snapshotAt = (index: number, term: number): SnapshotMeta => ({
  ...BOOTSTRAP,
  index: index as Index,
  term: term as Term,
  id: `n2-${term}-${index}`,
  bytes: BYTES.length,
  sha256: digestOf(BYTES).sha256(),
});

const awaited = <T>(start: (done: Done<T, StorageError>) => void) =>
  new Promise<Result<T, StorageError>>((resolve) => start(resolve));

const filesIn = (directory: string) => new SnapshotFiles(join(directory, "snapshots"));

const COUNT = 9_000;

/** A log of 9,000 entries, far ahead of its mark; a snapshot made here goes up to `covered`. */
function longLog(covered: number): SqliteLog {
  const log = openLogIn(scratch.directory, clock);
  const entries = Array.from({ length: COUNT }, (_, at) => entry(at + 2, 1 + (at >> 12)));
  must(log.write([job({ hardState: hardState(3, 1, 1) })]));
  must(log.write([job({ entries })]));
  must(log.recordSnapshot(snapshotAt(covered, 1 + ((covered - 2) >> 12))));
  return log;
}

/** Opens the files left by a crash and returns what the log contains. */
function bootAfterCrash(directory = scratch.copy()) {
  const log = logIn(directory);
  const { snapshot, lastIndex, termRuns, damaged } = must(log.boot());
  const first = Number(termRuns[0]?.from);
  const kept = must(log.entries(first as Index, (lastIndex + 1) as Index, 1e9));
  must(log.close());
  const length = kept === "compacted" ? 0 : kept.length;
  return { snapshot: Number(snapshot?.index), first, length, damaged };
}

describe("compaction", () => {
  test("leaves an intact log after every chunk, down to the retained tail", () => {
    const log = longLog(8_000);
    log.truncateBefore(7_900 as Index);
    const firsts: number[] = [];

    for (let next: number | null = 0; next === 0; next = must(log.maintain())) {
      const crashed = bootAfterCrash();
      expect(crashed).toMatchObject({ snapshot: 8_000, damaged: false });
      expect(crashed.first + crashed.length).toBe(COUNT + 2);
      firsts.push(crashed.first);
    }

    firsts.push(bootAfterCrash().first);
    expect([...new Set(firsts)]).toEqual([2, 2_002, 4_002, 6_002, 7_900]);
    must(log.close());
  });

  test("deletes large entries a few at a time, so that the log is not blocked for long", () => {
    const log = openLogIn(scratch.directory, clock);
    const megabyte = "x".repeat(1024 * 1024);
    const entries = Array.from({ length: 10 }, (_, at) => entry(at + 2, 1, megabyte));
    must(log.write([job({ entries, hardState: hardState(1, 1, 11) })]));
    must(log.recordSnapshot(snapshotAt(11, 1)));
    log.truncateBefore(12 as Index);
    const left: number[] = [];

    while (must(log.maintain()) === 0) {
      const isThere = (index: number) =>
        must(log.entries(index as Index, (index + 1) as Index, 1)) !== "compacted";
      left.push(entries.filter(({ index }) => isThere(index)).length);
    }

    expect(left).toEqual([6, 2, 0]);
    must(log.close());
  });

  test("survives a crash between the mark and the chunk, and one that lost the chunk", () => {
    const log = longLog(8_000);
    log.truncateBefore(7_900 as Index);
    for (let next: number | null = 0; next === 0;) {
      const before = scratch.copy();
      next = must(log.maintain());
      // The mark is written first, so combine the old database with the new mark.
      cpSync(join(scratch.directory, "mark"), join(before, "mark"));
      expect(bootAfterCrash(before)).toMatchObject({ snapshot: 8_000, damaged: false });
    }
    must(log.close());
  });

  test("never passes the recorded snapshot, whatever is requested", () => {
    const log = longLog(5_000);

    log.truncateBefore(9_001 as Index);
    while (must(log.maintain()) === 0);

    expect(must(log.entries(5_000 as Index, 5_001 as Index, 1))).toBe("compacted");
    expect(must(log.entries(5_001 as Index, 5_002 as Index, 1))).toHaveLength(1);
    expect(bootAfterCrash()).toEqual({
      snapshot: 5_000,
      first: 5_001,
      length: COUNT + 1 - 5_000,
      damaged: false,
    });
    must(log.close());
  });

  test("resumes after a restart that lost its progress", () => {
    const log = longLog(8_000);
    log.truncateBefore(7_900 as Index);
    must(log.maintain());
    must(log.close());

    const next = openLogIn(scratch.directory, clock);
    next.truncateBefore(7_900 as Index);
    while (must(next.maintain()) === 0);

    expect(must(next.entries(7_899 as Index, 7_900 as Index, 1))).toBe("compacted");
    expect(must(next.entries(7_900 as Index, 7_901 as Index, 1))).toHaveLength(1);
    must(next.close());
  });

  test("lets entries be written and replaced between two chunks", () => {
    const log = longLog(5_000);
    log.truncateBefore(5_001 as Index);
    must(log.maintain());
    must(log.write([job({ entries: [entry(8_000, 4)], hardState: hardState(4, 0, 5_000) })]));
    while (must(log.maintain()) === 0);

    expect(bootAfterCrash()).toMatchObject({ first: 5_001, length: 3_000, damaged: false });
    must(log.close());
  });
});

describe("a snapshot from a leader", () => {
  const sent = snapshotAt(20_000, 7);

  /** Every moment of an installation, each as a crash would leave it. */
  async function moments(): Promise<readonly string[]> {
    const log = openLogIn(scratch.directory, clock);
    must(log.write([job({ entries: [entry(2, 1), entry(3, 1)], hardState: hardState(1, 1, 2) })]));
    const files = filesIn(scratch.directory);
    const copies = [scratch.copy()];
    const chunk = (from: number, to: number) =>
      awaited<void>((done) => files.receive(sent, from, BYTES.subarray(from, to), done));
    must(await chunk(0, 10));
    copies.push(scratch.copy());
    must(await chunk(10, BYTES.length));
    copies.push(scratch.copy());
    must(await awaited<void>((done) => files.verify(sent, done)));
    copies.push(scratch.copy());
    must(log.write([job({ snapshot: sent, hardState: hardState(7, 0, 20_000) })]));
    copies.push(scratch.copy());
    files.keepOnly([sent.id]);
    must(await awaited<number>((done) => files.received(sent, done)));
    copies.push(scratch.copy());
    must(log.close());
    return copies;
  }

  test("is installed completely or not at all, wherever a crash occurs", async () => {
    const found: (string | undefined)[] = [];

    for (const directory of await moments()) {
      const log = logIn(directory);
      const { snapshot, damaged } = must(log.boot());
      must(log.close());
      expect(damaged).toBe(false);
      if (snapshot === null) throw new Error("a node boots with a snapshot");
      must(
        await awaited<Uint8Array>((done) =>
          filesIn(directory).readChunk(snapshot, 0, snapshot.bytes, done),
        ),
      );
      found.push(snapshot.id);
    }

    const [old, now] = [BOOTSTRAP.id, sent.id];
    expect(found).toEqual([old, old, old, old, now, now]);
  });

  test("leaves no unreferenced file after a restart", async () => {
    const left: string[][] = [];

    for (const directory of await moments()) {
      must(openLogIn(directory).close());
      left.push(readdirSync(join(directory, "snapshots")).sort());
    }

    const [old, now] = [BOOTSTRAP.id, sent.id];
    const part = `${sent.id}.part`;
    expect(left).toEqual([[old], [old, part].sort(), [old, part].sort(), [old], [now], [now]]);
  });
});

describe("startup", () => {
  const directory = () => join(scratch.directory, "snapshots");

  test("removes unreferenced snapshots and keeps partial transfers", () => {
    for (const name of ["old", "made.tmp", "coming.part"])
      writeFileSync(join(directory(), name), "x");

    must(openLogIn(scratch.directory).close());

    expect(readdirSync(directory()).sort()).toEqual(["coming.part", BOOTSTRAP.id]);
  });

  test("removes nothing while the log is damaged, since it may refer to an old snapshot", () => {
    writeFileSync(join(directory(), "newer"), "x");
    rmSync(join(scratch.directory, "mark"));

    must(openLogIn(scratch.directory).close());

    expect(existsSync(join(directory(), "newer"))).toBe(true);
  });
});
