import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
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
