import { afterAll, beforeAll, expect, test } from "bun:test";
import { appendFile, mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { GrowingLines } from "./growing-lines.ts";

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "nl-growing-"));
});
afterAll(() => rm(directory, { recursive: true }));

test("each line is read once and complete, also across a rotation", async () => {
  const path = join(directory, "applied.jsonl");
  const lines = new GrowingLines(path);

  expect(await lines.next()).toEqual([]);
  await appendFile(path, "1\n2\nhal");
  expect(await lines.next()).toEqual(["1", "2"]);
  await appendFile(path, "f\n");
  await rename(path, `${path}.1`);
  // During the rotation the file does not exist.
  expect(await lines.next()).toEqual(["half"]);
  await appendFile(path, "3\n");
  expect(await lines.next()).toEqual(["3"]);
  expect(await lines.next()).toEqual([]);
  await lines.close();
});
