import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Index, PeerId, Term } from "../../engine/model/ids.ts";
import type { StorageError } from "../../engine/platform/log-store.ts";
import type { Boot, Entry, SnapshotMeta } from "../../engine/raft/types.ts";
import { digestOf, writeSnapshotFile } from "../../engine/storage/snapshots/snapshot-bytes.ts";
import type { SqliteLog } from "../../engine/storage/sqlite-log.ts";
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
} from "../../engine/storage/testing/scratch-log.ts";
import {
  type Corruption,
  cutOff,
  deleted,
  flipped,
  zeroedPage,
  zeroedSector,
} from "../support/corruption.ts";
import { type Draw, seeded } from "../support/seeded.ts";
import { runsTier } from "../support/tier.ts";

/**
 * Flips any single byte of any file of a stopped node. The log must open intact and equal, open as
 * damaged with only data that was written, or be rejected with a message. The vote is never
 * forgotten. `NL_SEED` selects other positions.
 */

const SEED = Number(process.env["NL_SEED"] ?? 20_261_128);
const FLIPS = runsTier("release") ? 200 : runsTier("ci") ? 50 : 15;
const OTHERS = runsTier("release") ? 25 : runsTier("ci") ? 8 : 3;
/** A file system without a disk: nothing here depends on what an fsync does. */
const MEMORY = "/dev/shm";

/** The files of a node's directory at one moment, by name. */
type Image = ReadonlyMap<string, Uint8Array>;

const SNAPSHOT_FILE = "snapshots/made-here";
const FILES = ["log.sqlite", "log.sqlite-wal", "mark", "log.pid", SNAPSHOT_FILE];

/** What was acknowledged and made durable: every entry ever stored at an index, the newest last. */
type Truth = { readonly versions: ReadonlyMap<Index, readonly Entry[]>; readonly last: Index };

let scratch: Scratch;
let draw: Draw;
let truth: Truth;
/** At kill -9 with an idle disk; after a clean stop; long before both; and with free pages. */
let crashed: Image;
let closed: Image;
let older: Image;
let compacted: Image;

beforeAll(() => {
  scratch = new Scratch(existsSync(MEMORY) ? MEMORY : tmpdir());
  draw = seeded(SEED);
  writeHistory();
});
afterAll(() => scratch.remove());

const TERM = 6;
const VOTE = 2;
const COMPACTED = 15;
const SNAPSHOT_BYTES = new TextEncoder().encode("the state at 20 ".repeat(500));
const SNAPSHOT: SnapshotMeta = {
  index: 20 as Index,
  term: 2 as Term,
  id: "made-here",
  conf: { ...BOOTSTRAP.conf, voters: [1, 2, 3] as PeerId[] },
  bytes: SNAPSHOT_BYTES.length,
  sha256: digestOf(SNAPSHOT_BYTES).sha256(),
};

/** Appends, votes, a replaced suffix, a compaction, a checkpoint in the middle; then idle. */
function writeHistory(): void {
  const clock: HandClock = { millis: 0 };
  const log = openLogIn(scratch.directory, clock);
  const versions = new Map<Index, Entry[]>();
  const append = (from: number, to: number, term: number): void => {
    for (let index = from; index <= to; index++) {
      const made = entry(index, term, `entry ${index} of ${term} `.repeat(1 + draw(150)));
      must(log.write([job({ entries: [made], hardState: hardState(term, VOTE, 1) })]));
      versions.set(made.index, [...(versions.get(made.index) ?? []), made]);
    }
  };
  append(2, 12, 1);
  append(13, 40, 2);
  writeSnapshotFile(join(scratch.directory, "snapshots"), SNAPSHOT.id, SNAPSHOT_BYTES);
  must(log.recordSnapshot(SNAPSHOT));
  log.truncateBefore((COMPACTED + 1) as Index);
  settle(log, clock);
  older = read(scratch.copy());
  append(35, 60, 3);
  append(61, 75, TERM - 1);
  must(log.write([job({ hardState: hardState(TERM, VOTE, 70) })]));
  clock.millis += 150;
  must(log.maintain());
  crashed = read(scratch.copy());
  must(log.close());
  closed = read(scratch.copy());
  truth = { versions, last: 75 as Index };
  compacted = withFreePages(clock);
}

/** The same log after a later snapshot: most of its pages are free, and the next to be written. */
function withFreePages(clock: HandClock): Image {
  const log = openLogIn(scratch.directory, clock);
  must(log.recordSnapshot({ ...SNAPSHOT, index: 70 as Index, term: 5 as Term, id: "later" }));
  log.truncateBefore(71 as Index);
  settle(log, clock);
  must(log.close());
  return read(scratch.copy());
}

/** Idles until the WAL has been checkpointed into the database. */
function settle(log: SqliteLog, clock: HandClock): void {
  while (must(log.maintain()) !== null) clock.millis += 1_000;
}

describe("a file of a stopped node", () => {
  const locations = [
    { name: "the database after a clean stop", file: "log.sqlite", image: () => closed },
    { name: "the database under a WAL", file: "log.sqlite", image: () => crashed },
    { name: "the WAL after a crash", file: "log.sqlite-wal", image: () => crashed },
    { name: "the mark", file: "mark", image: () => crashed },
    { name: "the holder's name", file: "log.pid", image: () => crashed },
    { name: "the snapshot", file: SNAPSHOT_FILE, image: () => crashed },
  ] as const;

  for (const { name, file, image } of locations) {
    test(`${name}: ${FLIPS} flipped bits never pass for a shorter or another log`, () => {
      const { outcomes, failures } = tally(repeated(FLIPS, () => corruptedBy(flipped)));

      expect(failures).toEqual([]);
      if (file.startsWith("log.sqlite")) expect(outcomes.damaged).toBeGreaterThan(FLIPS / 5);
      if (file === SNAPSHOT_FILE) expect(outcomes.damaged).toBe(FLIPS);
    });

    test(`${name}: cut off, zeroed or deleted is noticed as well`, () => {
      const corruptions = [cutOff, zeroedSector, zeroedPage].flatMap((corrupt) =>
        repeated(OTHERS, () => corruptedBy(corrupt)),
      );
      const { failures } = tally([...corruptions, corruptedBy(() => deleted)]);

      expect(failures).toEqual([]);
    });

    const corruptedBy = (corrupt: (bytes: Uint8Array, draw: Draw) => Corruption): Case => {
      const bytes = image().get(file);
      if (bytes === undefined) throw new Error(`${file} is not in the image`);
      const { what, bytes: corrupted } = corrupt(bytes, draw);
      return { what: `${file}: ${what} (seed ${SEED})`, image: replaced(image(), file, corrupted) };
    };
  }
});

describe("a bit that SQLite reads only when it writes", () => {
  test(`in the free page list: after ${FLIPS} flips the log is intact and writable`, () => {
    const { outcomes, failures } = tally(flippedIn(freeListOf), outcomeAfterWrites);

    expect(failures).toEqual([]);
    expect(outcomes.whole).toBe(FLIPS);
  });

  test(`in the file header: after ${FLIPS} flips the log works or is rejected immediately`, () => {
    const header = () => ({ from: 0, to: 100 });
    const { outcomes, failures } = tally(flippedIn(header), outcomeAfterWrites);

    expect(failures).toEqual([]);
    expect(outcomes.whole).toBeGreaterThan(FLIPS / 2);
  });

  type Range = { readonly from: number; readonly to: number };

  function flippedIn(rangeOf: (database: Uint8Array) => Range): readonly Case[] {
    const database = compacted.get("log.sqlite") ?? new Uint8Array(0);
    const { from, to } = rangeOf(database);
    return repeated(FLIPS, () => {
      const { what, bytes } = flipped(database.subarray(from, to), draw);
      const corrupted = database.slice();
      corrupted.set(bytes ?? [], from);
      const image = replaced(compacted, "log.sqlite", corrupted);
      return { what: `log.sqlite from ${from}: ${what} (seed ${SEED})`, image };
    });
  }

  /**
   * The first page of the free list: the next page, a count and page numbers (fileformat2 §1.5).
   */
  function freeListOf(database: Uint8Array): Range {
    const view = new DataView(database.buffer, database.byteOffset);
    const from = (view.getUint32(32) - 1) * 4096;
    const count = view.getUint32(from + 4);
    expect(count).toBeGreaterThan(10);
    return { from, to: from + 8 + 4 * count };
  }
});

describe("a file restored from an older copy", () => {
  const replacedBy = (names: readonly string[]): Image =>
    names.reduce((image, name) => replaced(image, name, older.get(name) ?? null), crashed);

  test("of the log counts as damage, and the vote comes from the mark", () => {
    const image = replacedBy(["log.sqlite", "log.sqlite-wal"]);

    expect(outcomeOf({ what: "an older log", image })).toBe("damaged");
  });

  test("of the database alone, next to its newer WAL, never passes for the whole log", () => {
    const image = replacedBy(["log.sqlite"]);

    expect(outcomeOf({ what: "an older database", image })).not.toBe("rejected");
  });

  test("of the WAL alone never passes for the whole log", () => {
    const image = replacedBy(["log.sqlite-wal"]);

    expect(outcomeOf({ what: "an older WAL", image })).toBe("damaged");
  });

  test("of the mark counts as damage if it names an entry that was replaced since", () => {
    expect(outcomeOf({ what: "an older mark", image: replacedBy(["mark"]) })).toBe("damaged");
  });

  /** Undetectable here. The leader detects it, because it remembers what this node acknowledged. */
  test("of all of them opens as the node that it was then", () => {
    const log = openVerified(put(older));

    expect(must(log.boot())).toMatchObject({ lastIndex: 40, damaged: false });
    must(log.close());
  });
});

type Case = { readonly what: string; readonly image: Image };
type Outcome = "rejected" | "damaged" | "whole";

function tally(cases: readonly Case[], classify = outcomeOf) {
  const outcomes = { rejected: 0, damaged: 0, whole: 0 };
  const failures: string[] = [];
  for (const one of cases) {
    try {
      outcomes[classify(one)] += 1;
    } catch (cause) {
      failures.push(cause instanceof Error ? cause.message : String(cause));
    }
  }
  if (process.env["NL_TALLY"] === "1") console.log(cases[0]?.what.split(":")[0], outcomes);
  return { outcomes, failures };
}

const repeated = <T>(count: number, make: (at: number) => T): readonly T[] =>
  Array.from({ length: count }, (_, at) => make(at));

/** Throws, naming the case, if a damaged log passes as intact. */
const outcomeOf = (one: Case): Outcome => outcomeBy(classifyOpen, one);
const outcomeAfterWrites = (one: Case): Outcome => outcomeBy(classifyAfterWrites, one);

function outcomeBy(classify: (directory: string) => Outcome, { what, image }: Case): Outcome {
  try {
    return classify(put(image));
  } catch (cause) {
    throw new Error(`${what}: ${cause instanceof Error ? cause.message : String(cause)}`);
  }
}

function classifyOpen(directory: string): Outcome {
  const log = openVerified(directory);
  const booted = log.boot();
  if (!booted.ok) return checkRejection(booted.error);
  checkBoot(booted.value, log);
  must(log.close());
  return booted.value.damaged ? checkRemembers(directory) : "whole";
}

/** The message must state the safe action and expose no internals. */
function checkRejection({ kind, detail }: StorageError): Outcome {
  expect(["corrupt", "foreign", "later"]).toContain(kind);
  expect(detail).toMatch(/^[^\n]+$/);
  expect(detail).toMatch(/keep (the directory|it)|choose another|start the node with/);
  expect(detail).not.toMatch(/\.ts:\d+/);
  return "rejected";
}

/** Writes enough to use every free page, and checks that it reads back correctly. */
function classifyAfterWrites(directory: string): Outcome {
  const log = logIn(directory);
  const booted = log.boot();
  if (!booted.ok) return checkRejection(booted.error);
  const { lastIndex, damaged } = booted.value;
  const more = repeated(300, (at) => entry(lastIndex + 1 + at, TERM, `more ${at} `.repeat(50)));
  for (let at = 0; at < more.length; at += 20) {
    must(log.write([job({ entries: more.slice(at, at + 20) })]));
  }
  must(log.close());

  const again = logIn(directory);
  const reopened = must(again.boot());
  expect(reopened.lastIndex).toBe((lastIndex + more.length) as Index);
  expect(reopened.damaged).toBe(damaged);
  const end = (reopened.lastIndex + 1) as Index;
  expect(must(again.entries((lastIndex + 1) as Index, end, 1e9))).toEqual(more);
  must(again.close());
  return damaged ? "damaged" : "whole";
}

function checkBoot(boot: Boot, log: SqliteLog): void {
  expect(boot.hardState).toMatchObject({ term: TERM, votedFor: VOTE });
  expect(boot.lastIndex).toBeLessThanOrEqual(truth.last);
  if (!boot.damaged) {
    expect(boot.lastIndex).toBe(truth.last);
    expect(boot.snapshot).toEqual(SNAPSHOT);
  }
  const first = Math.max(COMPACTED, boot.snapshot?.index ?? 0) + 1;
  const found = must(log.entries(first as Index, (boot.lastIndex + 1) as Index, 1e9));
  if (found === "compacted") throw new Error("what the snapshot does not cover is compacted");
  expect(found.map(({ index }) => index)).toEqual([...indexes(first, boot.lastIndex)]);
  for (const one of found) {
    const versions = truth.versions.get(one.index) ?? [];
    const possible = boot.damaged ? versions : versions.slice(-1);
    expect(possible.some((written) => isSame(written, one))).toBe(true);
  }
}

/** Opens the log as a node does, which also requires an intact snapshot. */
const openVerified = (directory: string): SqliteLog =>
  logIn(directory, { millis: 0 }, "must-be-whole");

const isSame = (a: Entry, b: Entry): boolean =>
  a.term === b.term && a.kind === b.kind && Buffer.compare(a.data, b.data) === 0;

const indexes = (from: number, to: number): readonly Index[] =>
  repeated(Math.max(0, to + 1 - from), (at) => (from + at) as Index);

/** A damaged log stays so, with its vote, until its node has been repaired. */
function checkRemembers(directory: string): Outcome {
  const log = openVerified(directory);
  const again = must(log.boot());
  must(log.close());
  expect(again).toMatchObject({ damaged: true, hardState: { term: TERM, votedFor: VOTE } });
  return "damaged";
}

function read(directory: string): Image {
  return new Map(FILES.flatMap((name) => readIfThere(directory, name)));
}

function readIfThere(directory: string, name: string): readonly (readonly [string, Uint8Array])[] {
  try {
    return [[name, new Uint8Array(readFileSync(join(directory, name)))]];
  } catch {
    return [];
  }
}

function replaced(image: Image, name: string, bytes: Uint8Array | null): Image {
  const changed = new Map(image);
  if (bytes === null) changed.delete(name);
  else changed.set(name, bytes);
  return changed;
}

/** A directory with exactly these files. */
function put(image: Image): string {
  const directory = join(scratch.root, "harmed");
  rmSync(directory, { recursive: true, force: true });
  for (const [name, bytes] of image) {
    const path = join(directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
  }
  return directory;
}
