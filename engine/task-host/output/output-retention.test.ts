import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { OutputRetention } from "./output-retention.ts";
import { TaskOutput } from "./task-output.ts";
import { isTrimmed } from "./trim-output.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-room-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const KIB = 1024;
const LINE = Buffer.from("0123456789abcde\n".repeat(256));

/** A finished output with 1 MiB on stdout, or the given number of 4 KiB lines. */
function outputOf(name: string, lines = 256): string {
  const path = join(directory, name);
  const output = new TaskOutput(path, { keepBytes: 2 * KIB * KIB });
  for (let i = 0; i < lines; i++) void output.write("stdout", LINE);
  output.complete();
  return path;
}

async function read(path: string) {
  const output = new TaskOutput(path, { keepBytes: 0 });
  output.find({ stdoutBytes: KIB * KIB, stderrBytes: 0 });
  const { signal } = new AbortController();
  const whole = { offset: 0, tailBytes: 0, follow: false, holds: false, signal };
  const chunks = await Array.fromAsync(output.read(whole));
  const kept = chunks.reduce((sum, { data }) => sum + data.length, 0);
  const causes = chunks.map(({ skippedCause }) => skippedCause).filter((cause) => cause !== "");
  const ends = [chunks.at(0)?.offset, chunks.at(-1)?.skippedBytes];
  return { kept, causes, ends };
}

test("new output is stored until less than a quarter of min-free is left (S17)", () => {
  const stores = (freeBytes: number): boolean =>
    new OutputRetention({
      directory,
      settings: { minFreeBytes: 400 },
      freeBytes: () => freeBytes,
    }).hasFreeSpace();

  expect([100, 99].map(stores)).toEqual([true, false]);
});

test("the oldest outputs are trimmed to their head and tail first", async () => {
  const settings = { minFreeBytes: 0 };
  const retention = new OutputRetention({ directory, settings, quotaBytes: 2.5 * KIB * KIB });
  const outputs = ["a", "b", "c"].map((name) => outputOf(name));

  for (const output of outputs) retention.add(output);

  const [oldest, ...others] = await Promise.all(outputs.map(read));
  expect(oldest).toMatchObject({ causes: ["quota"], ends: [0, 0] });
  expect(oldest?.kept).toBeGreaterThanOrEqual(128 * KIB);
  expect(oldest?.kept).toBeLessThan(300 * KIB);
  expect(others.map(({ kept }) => kept)).toEqual([KIB * KIB, KIB * KIB]);
});

test("on a low disk, an output that fits into the store stays whole", async () => {
  const settings = { minFreeBytes: Number.MAX_SAFE_INTEGER };
  const retention = new OutputRetention({ directory, settings, freeBytes: () => 2 * KIB * KIB });
  const [large, small] = [outputOf("large", 512), outputOf("small")];

  for (const output of [small, large]) retention.add(output);

  expect([small, large].map(isTrimmed)).toEqual([false, true]);
  expect((await read(large)).kept).toBeGreaterThanOrEqual(128 * KIB);
});

test("on a full disk, finished outputs are deleted and report the cause", async () => {
  const retention = new OutputRetention({
    directory,
    settings: { minFreeBytes: Number.MAX_SAFE_INTEGER },
    freeBytes: () => 0,
  });
  const output = outputOf("a");

  retention.add(output);

  expect(await read(output)).toEqual({ kept: 0, causes: ["quota"], ends: [KIB * KIB, KIB * KIB] });
});

test("small outputs survive a full disk, but not the quota", () => {
  const full = new OutputRetention({
    directory,
    settings: { minFreeBytes: Number.MAX_SAFE_INTEGER },
    freeBytes: () => 0,
  });
  const small = new OutputRetention({
    directory,
    settings: { minFreeBytes: 0 },
    quotaBytes: 6 * KIB,
  });
  const [one, other] = [outputOf("one", 1), outputOf("other", 1)];

  full.add(one);
  const stayed = isTrimmed(one);
  for (const output of [one, other]) small.add(output);

  expect(stayed).toBe(false);
  expect([one, other].map(isTrimmed)).toEqual([true, false]);
});

test("a failed removal does not crash the host", () => {
  const retention = new OutputRetention({
    directory,
    settings: { minFreeBytes: 0 },
    quotaBytes: -1,
  });

  // No file system accepts this name.
  expect(() => retention.add("no\0folder")).not.toThrow();
});

test("output is stored as soon as the disk has space again", () => {
  let freeBytes = 0;
  const settings = { minFreeBytes: 1 };
  const retention = new OutputRetention({ directory, settings, freeBytes: () => freeBytes });
  expect(retention.hasFreeSpace()).toBe(false);

  freeBytes = 1;

  expect(retention.hasFreeSpace()).toBe(true);
});
