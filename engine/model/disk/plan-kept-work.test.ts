import { expect, test } from "bun:test";
import { LIMITS } from "../limits.ts";
import { planKeptWork } from "./plan-kept-work.ts";
import type { FileSystemSpace } from "./shortage.ts";

const TREE = { bytes: 500, entries: 100, usedAtMillis: 0 };
const AMPLE: FileSystemSpace = {
  sizeBytes: 1e9,
  freeBytes: 1e9,
  reservedBytes: 0,
  isQuota: false,
  inodes: Infinity,
  freeInodes: Infinity,
};

/** The positions of the retained trees. */
function retained(space: Partial<FileSystemSpace> | null, trees = [TREE, TREE]): number[] {
  const reading = { space: space && { ...AMPLE, ...space }, minFreeBytes: 1_000, nowMillis: 0 };
  const numbered = trees.map((tree, at) => ({ ...tree, at }));
  return planKeptWork(reading, numbered).map(({ at }) => at);
}

test("kept directories take a tenth of the spare bytes, and none is left when space is scarce", () => {
  expect(retained({ freeBytes: 11_000 })).toEqual([0, 1]);
  expect(retained({ freeBytes: 10_000 })).toEqual([0]);
  expect(retained({ freeBytes: 2_000 })).toEqual([]);
  expect(retained(null)).toEqual([]);
});

test("they take a tenth of the spare inodes", () => {
  expect(retained({ inodes: 5_000, freeInodes: 2_000 })).toEqual([0]);
});

test("a directory that is too large or has expired displaces nothing", () => {
  const large = { ...TREE, entries: LIMITS.keptWorkFiles + 1 };
  const expired = { ...TREE, usedAtMillis: -LIMITS.keptWorkMillis };

  expect(retained({}, [large, TREE, expired])).toEqual([1]);
});

test("their number is limited", () => {
  expect(retained({}, Array(100).fill(TREE))).toHaveLength(LIMITS.keptWorkDirectories);
});
