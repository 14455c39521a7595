import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { enoughBytes } from "../disk/assess-disk.ts";
import { openBlobFiles } from "../testing/open-blob-files.ts";
import { LimitFile } from "./limit-file.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-limit-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

test("a restart does not raise a limit that is held above its target", () => {
  const afterRestart = (storedBytes: number, spareBytes: number): number =>
    new LimitFile(directory).update({ setBytes: null, storedBytes, spareBytes, minFreeBytes: 0 });

  const limits = [afterRestart(800, 200), afterRestart(880, 120), afterRestart(880, 9_120)];

  expect(limits).toEqual([880, 880, 5_000]);
  expect(readdirSync(directory)).toEqual([]);
});

test("a setting beyond the disk gives a limit that follows the disk", async () => {
  const files = openBlobFiles(mkdtempSync(join(directory, "node-")), {
    limitBytes: () => 1_000,
    spareBytes: () => 800,
  });

  await files.page("");

  expect(files.space()).toMatchObject({ limitBytes: 400, followsDisk: true });
});

test("the default limit of an empty store is half of what is free beyond min-free", async () => {
  const [freeBytes, minFreeBytes] = [1_600, 1_000];
  const store = openBlobFiles(mkdtempSync(join(directory, "node-")), {
    limitBytes: () => null,
    minFreeBytes: () => minFreeBytes,
    spareBytes: () => freeBytes - enoughBytes(minFreeBytes),
  });

  await store.page("");

  store.stop();
  expect(store.limitBytes()).toBe(300);
});
