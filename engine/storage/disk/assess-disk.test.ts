import { describe, expect, test } from "bun:test";
import { type FileSystemSpace, minFreeWithin } from "../../model/disk/shortage.ts";
import { assessDisk, BALLAST_BYTES, type DiskState } from "./assess-disk.ts";
import { spaceOf } from "./free-space.ts";
import { NO_QUOTA, parseQuota } from "./quota.ts";

const MIB = 1024 * 1024;
const MIN_FREE = 512 * MIB;
const COUNTS = {
  bsize: MIB,
  blocks: 20_000,
  bfree: 11_000,
  bavail: 10_000,
  files: 1e5,
  ffree: 5e4,
};
const NO_BALLAST = { hasBallast: false };
const HEALTHY = { cause: null, releasesBallast: false, trial: null };

function assess(
  changes: Partial<FileSystemSpace>,
  state: Partial<DiskState> = {},
  minFreeBytes = MIN_FREE,
) {
  const space = { ...spaceOf(COUNTS, NO_QUOTA), ...changes };
  return assessDisk(
    { space, hasBallast: true, failure: null, wasLow: false, ...state },
    minFreeBytes,
  );
}

describe("a disk", () => {
  test("is low below its limit, and stays so until a tenth above it", () => {
    const cause = (freeMib: number, wasLow: boolean) =>
      assess({ freeBytes: freeMib * MIB }, { wasLow }).cause;

    expect([cause(512, false), cause(511, false)]).toEqual([null, "bytes"]);
    expect([cause(563, true), cause(564, true)]).toEqual(["bytes", null]);
  });

  test.each([
    [1_500, 256],
    [1e5, 1_000],
    [1e8, 4_096],
  ])("with %d inodes is low below %d", (inodes, freeInodes) => {
    expect(assess({ inodes, freeInodes }).cause).toBeNull();
    expect(assess({ inodes, freeInodes: freeInodes - 1 }).cause).toBe("inodes");
  });

  test("releases its ballast when full, and no sooner", () => {
    expect(assess({ freeBytes: 17 * MIB, freeInodes: 32 }).releasesBallast).toBe(false);
    expect(assess({ freeBytes: 15 * MIB }).releasesBallast).toBe(true);
    expect(assess({ freeInodes: 31 }).releasesBallast).toBe(true);
    expect(assess({ freeBytes: 0 }, NO_BALLAST).releasesBallast).toBe(false);
  });

  test("gets a ballast only if enough space remains", () => {
    const trialWith = (bytes: number) =>
      assess({ freeBytes: MIN_FREE * 1.1 + bytes }, NO_BALLAST).trial;

    expect(trialWith(BALLAST_BYTES)?.keptBytes).toBe(BALLAST_BYTES);
    expect(trialWith(BALLAST_BYTES - 1)).toBeNull();
    expect(assess({ freeInodes: 1_150 }, NO_BALLAST).trial).toBeNull();
    expect(assess({})).toEqual(HEALTHY);
  });

  test("never alternates between creating and releasing its ballast", () => {
    for (let freeBytes = 0; freeBytes < 2_000 * MIB; freeBytes += 5 * MIB) {
      for (const minFree of [0, 100 * MIB, MIN_FREE]) {
        const { trial } = assess({ freeBytes }, NO_BALLAST, minFree);
        if (trial === null) continue;
        expect(trial.triedBytes).toBeLessThan(freeBytes);
        expect(assess({ freeBytes: freeBytes - trial.keptBytes }, {}, minFree)).toEqual(HEALTHY);
      }
    }
  });

  test("is low after a failed write, and is tried unless a measurement explains that", () => {
    const failed = (freeMib: number) =>
      assess({ freeBytes: freeMib * MIB }, { ...NO_BALLAST, failure: "EDQUOT" });

    expect(failed(9_000)).toMatchObject({ cause: "EDQUOT", trial: { triedBytes: 96 * MIB } });
    expect(failed(570).trial).toEqual({ triedBytes: 32 * MIB, keptBytes: 0 });
    expect(failed(64)).toMatchObject({ cause: "bytes", trial: null });
  });

  test("with a small quota has a smaller minimum and ballast", () => {
    const space = { isQuota: true, sizeBytes: 320 * MIB, freeBytes: 300 * MIB };

    expect(minFreeWithin(320 * MIB, MIN_FREE)).toBe(40 * MIB);
    expect(minFreeWithin(Infinity, MIN_FREE)).toBe(MIN_FREE);
    expect(assess(space, NO_BALLAST, 40 * MIB).trial?.keptBytes).toBe(20 * MIB);
  });
});

describe("free space", () => {
  test("is counted in fragments, not in the preferred size of a write", () => {
    expect(spaceOf({ ...COUNTS, frsize: 4096 }, NO_QUOTA).freeBytes).toBe(10_000 * 4096);
  });

  test("is not lacking on a file system that counts nothing", () => {
    const counts = { bsize: 4096, blocks: 0, bfree: 0, bavail: 0, files: 0, ffree: 0 };

    expect(assess(spaceOf(counts, NO_QUOTA))).toEqual(HEALTHY);
  });

  test("is not lacking where the free inodes are unknown, as on CephFS", () => {
    expect(assess(spaceOf({ ...COUNTS, ffree: -1 }, NO_QUOTA))).toEqual(HEALTHY);
  });

  test("lacks inodes at a count of zero, except on FUSE, where that can mean unknown", () => {
    const causeOn = (type: number) =>
      assess(spaceOf({ ...COUNTS, type, ffree: 0 }, NO_QUOTA)).cause;

    expect({ ext4: causeOn(0xef53), fuse: causeOn(0x65735546) }).toEqual({
      ext4: "inodes",
      fuse: null,
    });
  });

  test.each([
    ["before its grace time has passed", 400, 999, 50, 700],
    ["once its grace time has passed", 400, 1_000, 0, 700],
    ["once that of the inodes has passed too", 400, 2_000, 0, 0],
    ["without a hard limit", 0, 999, Infinity, 700],
  ])("beyond a soft quota, %s", (_, hardMib, nowSeconds, freeMib, freeInodes) => {
    const fields = [hardMib * 1024, 300 * 1024, 350 * MIB, 900, 100, 200, 1_000, 2_000];

    const { bytes, inodes } = parseQuota(fields, nowSeconds);

    expect([bytes.free / MIB, inodes.free]).toEqual([freeMib, freeInodes]);
  });

  test("is the rest of a user's hard quota, unless the disk has less", () => {
    const quota = parseQuota([300 * 1024, 200 * 1024, 100 * MIB, 900, 500, 200, 0, 0], 1);

    expect(spaceOf(COUNTS, quota)).toEqual({
      sizeBytes: 300 * MIB,
      freeBytes: 200 * MIB,
      reservedBytes: 0,
      isQuota: true,
      inodes: 900,
      freeInodes: 700,
    });
    expect(spaceOf({ ...COUNTS, bavail: 1 }, quota)).toMatchObject({
      freeBytes: MIB,
      isQuota: false,
    });
  });
});
