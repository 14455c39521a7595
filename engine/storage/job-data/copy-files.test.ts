import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import type { AttemptCopy } from "../../platform/copy-store.ts";
import type { OutputChunk } from "../../platform/output-reader.ts";
import { CopyFiles } from "./copy-files.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-copies-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const id = (number: number): AttemptId => `testtesttest.${number}` as AttemptId;

const chunk = (text: string): OutputChunk => ({
  offset: 7,
  stream: "stderr",
  data: Buffer.from(text),
  complete: true,
  skippedBytes: 7,
  skippedCause: "limit",
});

const copyOf = (text: string): AttemptCopy => ({
  async *output() {
    yield chunk(text);
  },
  async *artifacts() {
    const head = { path: "é b", sizeBytes: text.length, executable: true, offset: 0 };
    yield { ...head, data: Buffer.from(text) };
  },
});

const outputIn = async (copies: CopyFiles, number: number) => {
  const found = await copies.find(id(number));
  return found === null ? null : Array.fromAsync(found.output());
};

test("a copy is what was read, also for the next process", async () => {
  await new CopyFiles(directory).keep(id(1), copyOf("text"));

  const copies = new CopyFiles(directory);
  const found = await copies.find(id(1));

  expect(await outputIn(copies, 1)).toEqual([chunk("text")]);
  expect(await Array.fromAsync(found?.artifacts?.() ?? [])).toMatchObject([{ path: "é b" }]);
  expect(await copies.list()).toEqual([id(1)]);
});

test("a source that breaks off leaves nothing", async () => {
  const copies = new CopyFiles(directory);
  const output = async function* () {
    yield chunk("text");
    throw new Error("away");
  };

  const keeping = copies.keep(id(1), { ...copyOf(""), output });

  await expect(keeping).rejects.toThrow("away");
  expect(await copies.find(id(1))).toBeNull();
  expect(readdirSync(directory)).toEqual([]);
});

test("a byte that rots is noticed", async () => {
  const copies = new CopyFiles(directory);
  await copies.keep(id(1), copyOf("text"));
  const path = join(directory, id(1));
  const bytes = readFileSync(path);
  bytes.writeUInt8(0, bytes.indexOf("text"));
  writeFileSync(path, bytes);

  await expect(outputIn(copies, 1)).rejects.toThrow("damaged");
});

test("artifacts that were too large for it are not said to be none", async () => {
  const copies = new CopyFiles(directory);
  await copies.keep(id(1), { ...copyOf("text"), artifacts: null });

  const found = await copies.find(id(1));

  expect(await outputIn(copies, 1)).toHaveLength(1);
  await expect(Array.fromAsync(found?.artifacts?.() ?? [])).rejects.toThrow("too large");
});

test("the oldest copies go when the room is full, and each when it is removed", async () => {
  const copies = new CopyFiles(directory, 5_000);
  for (const number of [1, 2, 3]) await copies.keep(id(number), copyOf("x".repeat(1_000)));

  await copies.remove(id(2));

  expect(await copies.list()).toEqual([id(3)]);
  expect(readdirSync(directory)).toEqual([id(3)]);
});
