import { Database } from "bun:sqlite";
import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import {
  chownSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { isMissing } from "../../tests/support/requirements.ts";
import type { Index, PeerId, Term } from "../model/ids.ts";
import { readMark } from "./mark-file.ts";
import { nodeFiles } from "./node-files.ts";
import { digestOf, writeSnapshotFile } from "./snapshots/snapshot-bytes.ts";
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

/** Data loss is detected, and a torn tail is not reported as loss. */

let scratch: Scratch;
let clock: HandClock;

beforeEach(() => {
  scratch = new Scratch();
  clock = { millis: 0 };
});
afterEach(() => scratch.remove());

const WRITES = 40;
const PAGE_BYTES = 4096;
const LAST = WRITES + 1;
const text = (index: number): string => `entry ${index} `.repeat(20);
const all = Array.from({ length: WRITES }, (_, at) => entry(at + 2, 3, text(at + 2)));

type Options = { readonly isMarked: boolean; readonly isClosed?: boolean };

/** Forty acked writes of one entry each, in term 3 with a vote for peer 2, then a crash. */
function crashedLog(options: Options): string {
  const log = openLogIn(scratch.directory, clock);
  must(log.write([job({ hardState: hardState(3, 2, 1) })]));
  for (let index = 2; index <= LAST; index++) {
    must(log.write([job({ entries: [entry(index, 3, text(index))] })]));
  }
  if (options.isMarked) {
    clock.millis += 150;
    must(log.maintain());
  }
  if (options.isClosed === true) must(log.close());
  const crashed = scratch.copy();
  if (options.isClosed !== true) must(log.close());
  return crashed;
}

function flip(path: string, at: number, mask = 0x10): void {
  const bytes = readFileSync(path);
  bytes[at] = (bytes[at] ?? 0) ^ mask;
  writeFileSync(path, bytes);
}

/** Changes one byte of an entry; flipping a byte of a page might only hit a free cell. */
function rotEntry(directory: string, index: number): void {
  const db = new Database(files(directory).log);
  db.run("UPDATE entries SET data = CAST('f' || substr(data, 2) AS BLOB) WHERE idx = ?", [index]);
  db.close();
}

const files = (directory: string) => ({
  log: join(directory, "log.sqlite"),
  wal: join(directory, "log.sqlite-wal"),
  mark: join(directory, "mark"),
  damaged: join(directory, "log.damaged.sqlite"),
});

describe("a crash alone", () => {
  test("loses nothing that was acked and is not damage", () => {
    const log = logIn(crashedLog({ isMarked: false }));

    expect(must(log.boot())).toMatchObject({
      hardState: { term: 3, votedFor: 2 },
      lastIndex: LAST,
      damaged: false,
    });
    must(log.close());
  });

  test("that tears a last transaction not covered by the mark discards it", () => {
    const directory = crashedLog({ isMarked: false });
    const { wal } = files(directory);

    truncateSync(wal, statSync(wal).size - 100);
    const log = logIn(directory);

    expect(must(log.boot())).toMatchObject({ lastIndex: LAST - 1, damaged: false });
    must(log.close());
  });
});

describe("a corrupt byte", () => {
  test("in the middle of the WAL is damage, even while the mark is far behind", () => {
    const directory = crashedLog({ isMarked: false });
    const { wal } = files(directory);
    expect(readMark(files(directory).mark)?.last.index).toBe(1 as Index);

    flip(wal, Math.floor(statSync(wal).size / 2));
    const log = logIn(directory);
    const boot = must(log.boot());

    expect(log.damage).toBe("wal-cut-short");
    expect(boot.damaged).toBe(true);
    expect(boot.lastIndex).toBeLessThan(LAST);
    must(log.close());
  });

  test("in an already checkpointed WAL restores no old data", () => {
    const log = openLogIn(scratch.directory, clock);
    const { wal } = files(scratch.directory);
    must(log.write([job({ entries: [entry(2, 1, "never committed")] })]));
    const second = statSync(wal).size;
    must(log.write([job({ entries: [entry(2, 2, "acked")], hardState: hardState(2, 1, 2) })]));
    clock.millis += 1_000;
    must(log.maintain());

    const crashed = scratch.copy();
    flip(files(crashed).wal, second + 100);
    const again = openLogIn(crashed);

    expect(must(again.entries(2 as Index, 3 as Index, 1))).toEqual([entry(2, 2, "acked")]);
    must(again.close());
    must(log.close());
  });

  test("right after a snapshot does not restore the name of the deleted previous one", () => {
    const log = openLogIn(scratch.directory, clock);
    must(log.write([job({ entries: [entry(2, 1)], hardState: hardState(1, 1, 2) })]));
    must(log.recordSnapshot({ ...BOOTSTRAP, index: 2 as Index, id: "made-here" }));
    must(log.write([job({ entries: [entry(3, 1)] })]));

    const crashed = scratch.copy();
    flip(files(crashed).wal, 100);
    const again = logIn(crashed);

    expect(must(again.boot()).snapshot?.id).toBe("made-here");
    must(again.close());
    must(log.close());
  });

  test("in the header of the WAL is damage", () => {
    const directory = crashedLog({ isMarked: false });
    flip(files(directory).wal, 17);

    const log = openLogIn(directory);

    expect(log.damage).toBe("wal-cut-short");
    must(log.close());
  });

  test("in the last transaction is damage once the mark covers it", () => {
    const directory = crashedLog({ isMarked: true });
    const { wal } = files(directory);
    flip(wal, statSync(wal).size - 100);

    const log = openLogIn(directory);

    expect(log.damage).toBe("mark-not-in-log");
    must(log.close());
  });

  test("in an entry's bytes cuts the log before it", () => {
    const directory = crashedLog({ isMarked: true, isClosed: true });
    rotEntry(directory, 20);

    const log = logIn(directory);
    const boot = must(log.boot());

    expect(log.damage).toBe("chain-broken");
    expect(boot).toMatchObject({ lastIndex: 19, damaged: true });
    expect(existsSync(files(directory).damaged)).toBe(true);
    expect(must(log.entries(19 as Index, 99 as Index, 1e6))).toEqual([entry(19, 3, text(19))]);
    must(log.close());
  });

  test("outside the entries is not damage: the file is rebuilt", () => {
    const directory = crashedLog({ isMarked: true, isClosed: true });
    const writeVersion = 18;
    flip(files(directory).log, writeVersion);

    for (const isRebuilt of [true, false]) {
      const log = logIn(directory);
      expect(must(log.boot())).toMatchObject({ lastIndex: LAST, damaged: false });
      expect(log.isRebuilt).toBe(isRebuilt);
      must(log.close());
    }
    expect(existsSync(files(directory).damaged)).toBe(false);
  });

  test("in the name of the snapshot record is rejected, not read as having no snapshot", () => {
    const directory = crashedLog({ isMarked: true, isClosed: true });
    const { log: path } = files(directory);
    flip(path, readFileSync(path).lastIndexOf("snapshot{") + "snapsho".length, 1);

    const booted = logIn(directory).boot();

    expect(booted).toMatchObject({ ok: false, error: { kind: "corrupt" } });
  });

  test("in both slots of the mark is damage; the vote is still in the log", () => {
    const directory = crashedLog({ isMarked: true });
    flip(files(directory).mark, 20);
    flip(files(directory).mark, 4096 + 20);

    const log = logIn(directory);
    const boot = must(log.boot());

    expect(log.damage).toBe("no-mark");
    expect(boot).toMatchObject({ hardState: { term: 3, votedFor: 2 }, damaged: true });
    must(log.close());
  });

  test("a missing mark is also damage", () => {
    const directory = crashedLog({ isMarked: true });
    rmSync(files(directory).mark);

    const log = openLogIn(directory);

    expect(log.damage).toBe("no-mark");
    must(log.close());
  });
});

test("a misdirected page write is detected, and no wrong data is read", () => {
  const whole = crashedLog({ isMarked: true, isClosed: true });
  const bytes = readFileSync(files(whole).log);
  const offsets = Array.from({ length: bytes.length / PAGE_BYTES }, (_, at) => at * PAGE_BYTES);
  const verdicts = new Set<string>();
  for (const to of offsets) {
    for (const from of offsets.filter((position) => position !== to)) {
      const directory = join(scratch.root, `${from}-in-${to}`);
      cpSync(whole, directory, { recursive: true });
      const misdirected = Buffer.from(bytes);
      bytes.copy(misdirected, to, from, from + PAGE_BYTES);
      writeFileSync(files(directory).log, misdirected);
      verdicts.add(verdictOn(directory));
      rmSync(directory, { recursive: true });
    }
  }

  expect([...verdicts].sort()).toEqual(["damaged", "refused"]);
});

/** Throws if the log returns wrong data, or has lost data without reporting damage. */
function verdictOn(directory: string): "whole" | "damaged" | "refused" {
  const log = logIn(directory);
  const booted = log.boot();
  if (!booted.ok) return "refused";
  const { lastIndex, damaged, hardState: promised } = booted.value;
  expect(promised).toMatchObject({ term: 3, votedFor: 2 });
  if (!damaged) expect(lastIndex).toBe(LAST as Index);
  const end = (lastIndex + 1) as Index;
  const found = lastIndex < 2 ? [] : must(log.entries(2 as Index, end, 1e6));
  expect(found).toEqual(all.slice(0, Math.max(0, lastIndex - 1)));
  must(log.close());
  return damaged ? "damaged" : "whole";
}

describe("a database put back from an old copy", () => {
  test("is damage, and the mark's newer vote wins", () => {
    const log = openLogIn(scratch.directory, clock);
    must(log.write([job({ entries: [entry(2, 1)] })]));
    const old = scratch.copy();
    must(log.write([job({ entries: [entry(3, 1)], hardState: hardState(9, 3, 1) })]));
    must(log.close());
    const { mark } = files(scratch.directory);
    writeFileSync(files(old).mark, readFileSync(mark));

    const restored = logIn(old);
    const boot = must(restored.boot());

    expect(boot).toMatchObject({ hardState: { term: 9, votedFor: 3 }, damaged: true });
    must(restored.close());
    const again = logIn(old);
    expect(must(again.boot())).toMatchObject({ hardState: { term: 9, votedFor: 3 } });
    must(again.close());
  });
});

describe("damage", () => {
  function damagedDirectory(): string {
    const directory = crashedLog({ isMarked: true });
    const { wal } = files(directory);
    flip(wal, Math.floor(statSync(wal).size / 2));
    return directory;
  }

  test("is remembered over restarts, also when the log has grown again", () => {
    const directory = damagedDirectory();
    const first = logIn(directory);
    const { lastIndex } = must(first.boot());
    const refill = Array.from({ length: LAST + 10 - lastIndex }, (_, at) =>
      entry(lastIndex + 1 + at, 3),
    );
    must(first.write([job({ entries: refill, hardState: hardState(3, 2, LAST + 10) })]));
    must(first.close());

    const second = logIn(directory);

    expect(must(second.boot())).toMatchObject({ lastIndex: LAST + 10, damaged: true });
    expect(second.damage).toBe("not-yet-repaired");
    must(second.close());
  });

  test("ends when the core reports a repair, even in the term in which it was found", () => {
    const directory = damagedDirectory();
    const first = logIn(directory);
    const { lastIndex } = must(first.boot());
    const own = lastIndex + 1;
    must(first.write([job({ entries: [entry(own, 3)], hardState: hardState(3, 2, own) })]));
    expect(readMark(files(directory).mark)?.damagedTerm).not.toBeNull();

    must(first.write([job({ isRepair: true })]));
    const crashed = scratchCopyOf(directory);
    must(first.close());

    const second = logIn(crashed);
    expect(must(second.boot())).toMatchObject({ lastIndex: own, damaged: false });
    must(second.close());
  });

  test("overwrites what it could not read", () => {
    const directory = crashedLog({ isMarked: true, isClosed: true });
    rotEntry(directory, 20);
    const log = openLogIn(directory);

    const hard = hardState(4, 3, 20);
    must(log.write([job({ entries: [entry(20, 4)], hardState: hard, isRepair: true })]));
    must(log.close());

    const reopened = logIn(directory);
    expect(must(reopened.boot())).toMatchObject({ lastIndex: 20, damaged: false });
    must(reopened.close());
    expect(existsSync(files(directory).damaged)).toBe(false);
  });

  const scratchCopyOf = (directory: string): string => {
    const copy = join(scratch.root, "crashed-again");
    cpSync(directory, copy, { recursive: true });
    return copy;
  };
});

test.skipIf(isMissing("root"))("files that root inspects or repairs keep their owner", () => {
  const directory = crashedLog({ isMarked: true, isClosed: true });
  rotEntry(directory, 20);
  rmSync(files(directory).mark);
  const [user, group] = [1234, 5678];
  const contents = () => [".", ...readdirSync(directory)].map((name) => join(directory, name));
  for (const path of contents()) chownSync(path, user, group);

  const log = logIn(directory);
  must(log.boot());
  const others = contents().filter((path) => statSync(path).uid !== user);
  must(log.close());

  expect(others).toEqual([]);
});

describe("a corrupt snapshot file", () => {
  const VOTERS = [1, 2, 3] as PeerId[];

  /** Acked entries after a snapshot of these voters, whose file is on the disk. */
  function logAfterSnapshot(voters: readonly PeerId[]): string {
    const bytes = new TextEncoder().encode("the state at 20");
    const sha256 = digestOf(bytes).sha256();
    const position = { index: 20 as Index, term: 3 as Term };
    const conf = { ...BOOTSTRAP.conf, voters };
    const snapshot = { ...position, conf, id: "made-here", bytes: bytes.length, sha256 };
    const directory = crashedLog({ isMarked: true, isClosed: true });
    const log = openLogIn(directory, clock);
    writeSnapshotFile(nodeFiles(directory).snapshots, snapshot.id, bytes);
    must(log.recordSnapshot(snapshot));
    must(log.close());
    return directory;
  }

  const snapshotOf = (directory: string): string =>
    join(nodeFiles(directory).snapshots, "made-here");

  const openChecked = (directory: string) => logIn(directory, clock, "must-be-whole");

  test("is damage that keeps only the vote and sets the old log aside", () => {
    const directory = logAfterSnapshot(VOTERS);
    flip(snapshotOf(directory), 3);

    for (const damage of ["snapshot-lost", "not-yet-repaired"] as const) {
      const log = openChecked(directory);
      expect(must(log.boot())).toMatchObject({
        hardState: { term: 3, votedFor: 2, commit: 0 },
        snapshot: null,
        lastIndex: 0,
        damaged: true,
      });
      expect(log.damage).toBe(damage);
      must(log.close());
    }
    expect(existsSync(files(directory).damaged)).toBe(true);
    expect(existsSync(snapshotOf(directory))).toBe(true);
  });

  test("that is missing entirely is the same damage", () => {
    const directory = logAfterSnapshot(VOTERS);
    rmSync(snapshotOf(directory));
    const log = openChecked(directory);

    expect(must(log.boot())).toMatchObject({ lastIndex: 0, damaged: true });
    must(log.close());
  });

  test("on the only voter changes nothing, since no peer can resend it", () => {
    const directory = logAfterSnapshot([1 as PeerId]);
    flip(snapshotOf(directory), 3);
    const log = openChecked(directory);

    expect(must(log.boot())).toMatchObject({ lastIndex: LAST, damaged: false });
    must(log.close());
  });

  test("is not reported for an intact snapshot", () => {
    const log = openChecked(logAfterSnapshot(VOTERS));

    expect(must(log.boot())).toMatchObject({ lastIndex: LAST, damaged: false });
    must(log.close());
  });
});
