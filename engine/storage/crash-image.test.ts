import { afterAll, beforeAll, expect, test } from "bun:test";
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Draw, seeded } from "../../tests/support/seeded.ts";
import type { HardState } from "../raft/types.ts";
import {
  entry,
  type HandClock,
  hardState,
  job,
  logIn,
  must,
  openLogIn,
  Scratch,
} from "./testing/scratch-log.ts";

/**
 * P30: a torn tail must not be mistaken for corruption, nor corruption for a torn tail. The WAL is
 * captured after every write; a crash in an unfinished write is simulated by mixing two captures.
 */

const SEED = 20_261_128;
const WRITES = 60;
const CASES = 60;
const SECTOR_BYTES = 512;

let scratch: Scratch;
/** The WAL after the write of entry `index`, and the directory when it was last checkpointed. */
let wals: { readonly wal: Uint8Array; readonly directory: string }[];

beforeAll(() => {
  scratch = new Scratch();
  const draw = seeded(SEED);
  const clock: HandClock = { millis: 0 };
  const log = openLogIn(scratch.directory, clock);
  let directory = scratch.copy();
  wals = [];
  for (let index = 2; index < 2 + WRITES; index++) {
    const text = `entry ${index} `.repeat(1 + draw(600));
    must(log.write([job({ entries: [entry(index, index, text)], hardState: stateOf(index) })]));
    const wal = new Uint8Array(readFileSync(join(scratch.directory, "log.sqlite-wal")));
    wals.push({ wal, directory });
    // The next frames overwrite this WAL from the start, and stale frames remain after them.
    if (draw(15) === 0) {
      clock.millis += 1_000;
      while (must(log.maintain()) !== null) clock.millis += 1_000;
      directory = scratch.copy();
    }
  }
  must(log.close());
});
afterAll(() => scratch.remove());

/** Each write has a unique term and commit index, which identify it. */
const stateOf = (index: number): HardState => hardState(index, 1, index - 1);

/** The expected state of a log whose last complete write was entry `index`. */
const wholeAt = (index: number): ReturnType<typeof openWith> => ({
  damage: null,
  lastIndex: index,
  hardState: stateOf(index),
});

/** Two WALs one write apart, of the same database, and what the later one changed. */
function neighbours(draw: Draw) {
  for (;;) {
    const at = 1 + draw(wals.length - 1);
    const [before, after] = [wals[at - 1], wals[at]];
    if (before === undefined || after === undefined) continue;
    if (before.directory !== after.directory) continue;
    const changed = firstDifference(before.wal, after.wal);
    return { before: before.wal, after: after.wal, directory: after.directory, changed, at };
  }
}

function firstDifference(a: Uint8Array, b: Uint8Array): number {
  let at = 0;
  while (at < b.length && a[at] === b[at]) at += 1;
  return at;
}

/** Stale frames, identical in both, may follow the end of the valid ones. */
function lastDifference(a: Uint8Array, b: Uint8Array): number {
  let at = b.length - 1;
  while (at > 0 && a[at] === b[at]) at -= 1;
  return at;
}

test("an unfinished write, cut at any byte, loses only that write and is not damage (P30)", () => {
  const draw = seeded(SEED + 1);
  for (let one = 0; one < CASES; one++) {
    const { before, after, directory, changed, at } = neighbours(draw);
    const cut = changed + draw(lastDifference(before, after) - changed);
    const torn = new Uint8Array(Math.max(cut, before.length));
    torn.set(before);
    torn.set(after.subarray(0, cut));

    const found = openWith(directory, torn);

    expect(found).toEqual(wholeAt(at + 1));
  }
});

test("an unfinished write is atomic whichever of its sectors reached the disk (P29)", () => {
  const draw = seeded(SEED + 2);
  for (let one = 0; one < CASES; one++) {
    const { before, after, directory, changed, at } = neighbours(draw);
    const mixed = new Uint8Array(after.length);
    mixed.set(before.subarray(0, after.length));
    mixed.set(after.subarray(0, changed));
    for (let from = changed; from < after.length; from += SECTOR_BYTES) {
      if (draw(2) === 0) mixed.set(after.subarray(from, from + SECTOR_BYTES), from);
    }

    const found = openWith(directory, mixed);

    expect([wholeAt(at + 1), wholeAt(at + 2)]).toContainEqual(found);
  }
});

test("a corrupt byte before the last write is damage, even if the mark is far behind (P30)", () => {
  const draw = seeded(SEED + 3);
  for (let one = 0; one < CASES; one++) {
    const { after, directory, changed } = neighbours(draw);
    const corruptEntry = after.slice();
    const at = draw(changed);
    corruptEntry[at] = (corruptEntry[at] ?? 0) ^ (1 << draw(8));

    const found = openWith(directory, corruptEntry);

    expect({ at, damage: found.damage }).toEqual({ at, damage: "wal-cut-short" });
  }
});

function openWith(source: string, wal: Uint8Array) {
  const directory = join(scratch.root, "crashed");
  if (existsSync(directory)) rmSync(directory, { recursive: true });
  cpSync(source, directory, { recursive: true });
  writeFileSync(join(directory, "log.sqlite-wal"), wal);
  const log = logIn(directory);
  const { lastIndex, hardState } = must(log.boot());
  const { damage } = log;
  must(log.close());
  return { damage, lastIndex: lastIndex as number, hardState };
}
