import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileChunks } from "./chunk-reader.ts";

const directory = realpathSync(mkdtempSync(join(tmpdir(), "nl-chunks-")));
afterAll(() => rmSync(directory, { recursive: true }));

function openFiles(): readonly string[] {
  return readdirSync("/proc/self/fd").flatMap((descriptor) => {
    try {
      return realpathSync(`/proc/self/fd/${descriptor}`);
    } catch {
      return [];
    }
  });
}

test("a consumer that stops after a chunk leaves no file open", async () => {
  const path = join(directory, "large");
  writeFileSync(path, new Uint8Array(1024 * 1024));

  const first = await fileChunks(path).next();

  expect(first.done).toBe(false);
  expect(openFiles()).not.toContain(path);
});
