import { describe, expect, test } from "bun:test";
import { assessDisk, BALLAST_BYTES, type DiskState } from "./assess-disk.ts";

const MIB = 1024 * 1024;
const MIN_FREE = 512 * MIB;

const assess = (state: Partial<DiskState>) =>
  assessDisk({ freeBytes: 10_000 * MIB, hasBallast: true, wasLow: false, ...state }, MIN_FREE);

describe("a disk", () => {
  test("is low below its limit, and stays so until a tenth above it", () => {
    const isLow = (freeMib: number, wasLow: boolean) =>
      assess({ freeBytes: freeMib * MIB, wasLow }).isLow;

    expect([isLow(512, false), isLow(511, false)]).toEqual([false, true]);
    expect([isLow(563, true), isLow(564, true)]).toEqual([true, false]);
  });

  test("releases its ballast when full, and no sooner", () => {
    expect(assess({ freeBytes: 17 * MIB }).ballast).toBe("leave");
    expect(assess({ freeBytes: 15 * MIB })).toEqual({ isLow: true, ballast: "release" });
    expect(assess({ freeBytes: 0, hasBallast: false }).ballast).toBe("leave");
  });

  test("gets a ballast only if enough space remains", () => {
    const withFreeBytes = (bytes: number) =>
      assess({ freeBytes: MIN_FREE * 1.1 + bytes, hasBallast: false }).ballast;

    expect(withFreeBytes(BALLAST_BYTES)).toBe("make");
    expect(withFreeBytes(BALLAST_BYTES - 1)).toBe("leave");
    expect(assess({ hasBallast: true }).ballast).toBe("leave");
  });

  test("never alternates between creating and releasing its ballast", () => {
    for (let freeBytes = 0; freeBytes < 2_000 * MIB; freeBytes += 5 * MIB) {
      for (const minFree of [0, 100 * MIB, MIN_FREE]) {
        const made = assessDisk({ freeBytes, hasBallast: false, wasLow: false }, minFree);
        if (made.ballast !== "make") continue;
        const after = { freeBytes: freeBytes - BALLAST_BYTES, hasBallast: true, wasLow: false };
        expect(assessDisk(after, minFree)).toEqual({ isLow: false, ballast: "leave" });
      }
    }
  });
});
