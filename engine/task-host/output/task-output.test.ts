import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { flipped } from "../../../tests/support/corruption.ts";
import { seeded } from "../../../tests/support/seeded.ts";
import type { OutputChunk } from "../../platform/output-reader.ts";
import { ReaderHold } from "./reader-hold.ts";
import { TaskOutput } from "./task-output.ts";
import { trimOutput } from "./trim-output.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-output-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const bytes = (text: string) => new TextEncoder().encode(text);
const all = {
  offset: 0,
  tailBytes: 0,
  follow: false,
  holds: false,
  signal: new AbortController().signal,
};

async function collect(chunks: AsyncIterable<OutputChunk>): Promise<OutputChunk[]> {
  const list: OutputChunk[] = [];
  for await (const chunk of chunks) list.push(chunk);
  return list;
}

const sizeOnDisk = () =>
  readdirSync(directory).reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);

const text = (chunks: readonly OutputChunk[]) =>
  chunks.map(({ stream, data }) => `${stream}:${new TextDecoder().decode(data)}`);

test("keeps both streams in the order they were written", async () => {
  const output = new TaskOutput(directory, { keepBytes: 1024 });

  void output.write("stdout", bytes("one "));
  void output.write("stderr", bytes("two "));
  void output.write("stdout", bytes("three "));
  void output.write("stdout", bytes("four"));
  output.complete();

  const chunks = await collect(output.read(all));
  expect(text(chunks)).toEqual(["stdout:one ", "stderr:two ", "stdout:three four", "none:"]);
  expect(chunks.map(({ offset }) => offset)).toEqual([0, 4, 8, 18]);
  expect(chunks.at(-1)?.complete).toBe(true);
  expect(output.totals).toEqual({ stdout: 14, stderr: 4 });
});

test("reports when each chunk was written, even after trimming", async () => {
  let time = 1_000;
  const now = () => time;
  const output = new TaskOutput(directory, { keepBytes: 64, now });
  for (const [at, word] of [
    [1_000, "a"],
    [1_000, "b"],
    [2_000, "c"],
    [3_000, "d"],
  ] as const) {
    time = at;
    void output.write("stdout", bytes(word));
  }
  output.complete();
  const times = [
    { offset: 0, at: 1_000 },
    { offset: 2, at: 2_000 },
    { offset: 3, at: 3_000 },
  ];
  expect((await collect(output.read(all)))[0]?.written).toEqual(times);
  // A read from the middle gets the time of the preceding mark in the file.
  expect((await collect(output.read({ ...all, offset: 1 })))[0]?.written?.[0]?.at).toBe(1_000);

  trimOutput(directory, 64);
  const found = new TaskOutput(directory, { keepBytes: 64 });
  found.find({ stdoutBytes: 4, stderrBytes: 0 });

  expect((await collect(found.read(all)))[0]?.written).toEqual(times);
});

test("opens output without timestamps from an older host, and appends with them", async () => {
  const before = new TaskOutput(directory, { keepBytes: 64, now: () => 0 });
  void before.write("stdout", bytes("old "));
  // A frame and no mark: as that version wrote it.
  expect(sizeOnDisk()).toBe(20 + 4);

  const output = new TaskOutput(directory, { keepBytes: 64, now: () => 5_000 });
  output.recover();
  void output.write("stdout", bytes("new"));
  output.complete();

  const [chunk] = await collect(output.read(all));
  expect(text(chunk === undefined ? [] : [chunk])).toEqual(["stdout:old new"]);
  expect(chunk?.written).toEqual([{ offset: 4, at: 5_000 }]);
});

test("keeps the head and tail of each stream and reports how many bytes are missing", async () => {
  const output = new TaskOutput(directory, { keepBytes: 10 });
  for (let i = 0; i < 100; i++) void output.write("stdout", bytes(`${i}`.padStart(3, "0")));
  void output.write("stderr", bytes("end"));
  output.complete();

  const chunks = await collect(output.read(all));

  const joined = chunks.map(({ data }) => new TextDecoder().decode(data)).join("");
  expect(joined.startsWith("0000010020")).toBe(true);
  expect(joined.endsWith("096097098099end")).toBe(true);
  const skipped = chunks.reduce((sum, chunk) => sum + chunk.skippedBytes, 0);
  expect(skipped + joined.length).toBe(303);
  expect(output.totals).toEqual({ stdout: 300, stderr: 3 });
});

test("a flood on one stream does not evict the other's tail", async () => {
  const output = new TaskOutput(directory, { keepBytes: 1000 });
  void output.write("stderr", bytes("the reason"));
  for (let i = 0; i < 1000; i++) void output.write("stdout", bytes("y".repeat(1000)));
  output.complete();

  const chunks = await collect(output.read(all));

  expect(text(chunks)[0]).toBe("stderr:the reason");
  expect(sizeOnDisk()).toBeLessThan(5000);
});

test("reads only the tail, starting inside a chunk", async () => {
  const output = new TaskOutput(directory, { keepBytes: 1024 });
  void output.write("stdout", bytes("0123456789"));

  const chunks = await collect(output.read({ ...all, tailBytes: 4 }));

  expect(text(chunks)).toEqual(["stdout:6789", "none:"]);
  expect(chunks[0]?.skippedBytes).toBe(0);
});

test("a follower sees what is written later, and the end", async () => {
  const output = new TaskOutput(directory, { keepBytes: 1024 });
  void output.write("stdout", bytes("a"));
  const following = output.read({ ...all, follow: true });

  const first = await following.next();
  const second = following.next();
  void output.write("stderr", bytes("b"));
  const seen = await second;
  const last = following.next();
  output.complete();

  expect(text([first.value, seen.value] as OutputChunk[])).toEqual(["stdout:a", "stderr:b"]);
  expect((await last).value).toMatchObject({ offset: 2, complete: true });
});

test("a follower that falls behind continues with the oldest remaining output", async () => {
  const output = new TaskOutput(directory, { keepBytes: 10 });
  void output.write("stdout", bytes("0123456789abcde"));
  const following = output.read({ ...all, follow: true });
  const first: OutputChunk = (await following.next()).value;

  for (let i = 0; i < 50; i++) void output.write("stdout", bytes("0123456789"));
  output.complete();
  const rest = await collect(following);

  const got = [first, ...rest].reduce((sum, it) => sum + it.data.length + it.skippedBytes, 0);
  expect(got).toBe(515);
  expect(rest.some(({ skippedBytes }) => skippedBytes > 0)).toBe(true);
});

test("counts and reports output that a full disk could not store", async () => {
  let hasCapacity = true;
  const output = new TaskOutput(directory, { keepBytes: 100, hasFreeSpace: () => hasCapacity });
  void output.write("stdout", bytes("kept "));
  hasCapacity = false;
  void output.write("stdout", bytes("lost "));
  hasCapacity = true;
  void output.write("stdout", bytes("kept again"));
  output.complete();

  const chunks = await collect(output.read(all));

  expect(text(chunks)).toEqual(["stdout:kept ", "stdout:kept again", "none:"]);
  expect(chunks.map(({ skippedBytes }) => skippedBytes)).toEqual([0, 5, 0]);
  expect(chunks[1]?.skippedCause).toBe("disk-full");
  expect(output.totals.stdout).toBe(20);
});

test("a disk that stayed full is reported as the cause of a missing tail", async () => {
  let hasCapacity = true;
  const output = new TaskOutput(directory, { keepBytes: 100, hasFreeSpace: () => hasCapacity });
  void output.write("stdout", bytes("kept "));
  hasCapacity = false;
  void output.write("stdout", bytes("lost"));
  output.complete();

  const last = (await collect(output.read(all))).at(-1);

  expect(last).toMatchObject({ skippedBytes: 4, skippedCause: "disk-full", complete: true });
});

describe("a task that is held for its reader", () => {
  const chunk = bytes("0123456789");
  const held = (limits: { readonly unreadBytes?: number; readonly timeoutMillis?: number }) =>
    new TaskOutput(directory, {
      keepBytes: 20,
      hold: new ReaderHold({
        unreadBytes: 200,
        onTheWayBytes: 50,
        timeoutMillis: 10_000,
        ...limits,
      }),
    });
  const wholeReader = { ...all, follow: true, holds: true };

  /** How many chunks are accepted before the task blocks, at most `count`. */
  function writeUntilHeld(output: TaskOutput, count: number): number {
    for (let written = 1; written <= count; written++) {
      if (output.write("stdout", chunk) !== undefined) return written;
    }
    return count;
  }

  test("blocks when the reader lags, and loses nothing even far beyond the limit", async () => {
    const output = held({});
    const reading = Array.fromAsync(output.read(wholeReader), ({ data, skippedBytes }) => {
      return skippedBytes === 0 ? data.length : Number.NaN;
    });

    for (let i = 0; i < 1000; i++) await output.write("stdout", chunk);
    output.complete();

    expect((await reading).reduce((sum, length) => sum + length, 0)).toBe(10_000);
    expect(sizeOnDisk()).toBeLessThan(2_000);
  });

  test("is not held by other readers", async () => {
    const output = held({ timeoutMillis: 1 });
    const other = output.read({ ...wholeReader, holds: false });
    const written = writeUntilHeld(output, 100);
    await other.next();

    const drained = output.write("stdout", chunk);

    expect(written).toBe(20);
    expect(drained).toBeInstanceOf(Promise);
    await drained;
    expect(writeUntilHeld(output, 100)).toBe(100);
    await other.return(undefined);
  });

  test("resumes if its reader disconnects and does not return", async () => {
    const output = held({ timeoutMillis: 1 });
    const reader = output.read(wholeReader);
    void output.write("stdout", chunk);
    await reader.next();
    expect(writeUntilHeld(output, 100)).toBeLessThan(100);

    await reader.return(undefined);
    await output.write("stdout", chunk);

    expect(writeUntilHeld(output, 100)).toBe(100);
  });
});

test("unreadable output counts as missing and does not crash the host", async () => {
  const output = new TaskOutput(directory, { keepBytes: 1024 });
  void output.write("stdout", bytes("one "));
  void output.write("stderr", bytes("two"));
  output.complete();
  const unreadable = join(directory, "stderr.head");
  rmSync(unreadable);
  mkdirSync(unreadable);

  const chunks = await collect(output.read(all));

  expect(text(chunks)).toEqual(["stdout:one ", "none:"]);
  expect(chunks.at(-1)).toMatchObject({ skippedBytes: 3, skippedCause: "damaged" });
});

test("ends silently when the reader aborts", async () => {
  const output = new TaskOutput(directory, { keepBytes: 10 });
  const abort = new AbortController();
  const following = collect(output.read({ ...all, follow: true, signal: abort.signal }));

  abort.abort();

  expect(await following).toEqual([]);
});

test("the next host finds the output and continues counting", async () => {
  const before = new TaskOutput(directory, { keepBytes: 10 });
  for (let i = 0; i < 10; i++) void before.write("stdout", bytes("0123456789"));
  void before.write("stderr", bytes("x"));

  const after = new TaskOutput(directory, { keepBytes: 10 });
  after.recover();
  void after.write("stdout", bytes("later"));
  after.complete();

  expect(after.totals).toEqual({ stdout: 105, stderr: 1 });
  const chunks = await collect(after.read(all));
  expect(text(chunks).slice(-3)).toEqual(["stderr:x", "stdout:later", "none:"]);
  expect(chunks.at(-1)?.offset).toBe(106);
});

test("preserves binary output", async () => {
  const output = new TaskOutput(directory, { keepBytes: 1024 });
  const raw = new Uint8Array([0xff, 0x00, 0xc3, 0x28]);

  void output.write("stdout", raw);

  const [chunk] = await collect(output.read(all));
  expect([...(chunk?.data ?? [])]).toEqual([0xff, 0x00, 0xc3, 0x28]);
});

test("stores nothing with a limit of zero, but still counts", async () => {
  const output = new TaskOutput(directory, { keepBytes: 0 });
  void output.write("stdout", bytes("gone"));
  output.complete();

  const chunks = await collect(output.read(all));

  expect(chunks).toMatchObject([{ offset: 4, skippedBytes: 4, complete: true }]);
});

const FLIPS = 200;

test(`${FLIPS} flipped bits never give wrong output, and gaps are reported`, async () => {
  const written = outputInFiles();
  const whole = await recovered(written.length);
  const files = readdirSync(directory).map((name) => join(directory, name));
  const draw = seeded(20_261_128);
  for (const path of files) {
    const original = new Uint8Array(readFileSync(path));
    if (original.length === 0) continue;
    for (let one = 0; one < FLIPS; one++) {
      const { what, bytes: harmed } = flipped(original, draw);
      writeFileSync(path, harmed ?? "");

      const found = await recovered(written.length);

      const wrong = findWrong(written, found);
      expect(`${path} ${what}: ${wrong}`).toBe(`${path} ${what}: `);
      expect(bytesOf(found)).toBeLessThan(bytesOf(whole));
    }
    writeFileSync(path, original);
  }
});

/** What was written, byte by byte: the two streams use different letters. */
function outputInFiles(): string {
  const output = new TaskOutput(directory, { keepBytes: 60 });
  let written = "";
  for (let line = 0; line < 60; line++) {
    const [stream, chunk] =
      line % 3 === 0 ? (["stderr", `E${line} `] as const) : (["stdout", `o${line} `] as const);
    void output.write(stream, bytes(chunk));
    written += chunk;
  }
  output.complete();
  return written;
}

/** As the next host reads it. */
async function recovered(writtenBytes: number): Promise<readonly OutputChunk[]> {
  const output = new TaskOutput(directory, { keepBytes: 0 });
  output.find({ stdoutBytes: writtenBytes, stderrBytes: 0 });
  return await collect(output.read(all));
}

const bytesOf = (chunks: readonly OutputChunk[]): number =>
  chunks.reduce((sum, { data }) => sum + data.length, 0);

/** Empty if every byte has the right offset and stream, or is counted as missing. */
function findWrong(written: string, chunks: readonly OutputChunk[]): string {
  let position = 0;
  for (const { offset, skippedBytes, data, stream } of chunks) {
    if (offset !== position + skippedBytes) return `${offset} follows ${position}`;
    const chunk = new TextDecoder().decode(data);
    if (written.slice(offset, offset + data.length) !== chunk) return `"${chunk}" at ${offset}`;
    if (stream !== "none" && /E/.test(chunk) !== (stream === "stderr"))
      return `${stream}: ${chunk}`;
    position = offset + data.length;
  }
  return position === written.length ? "" : `ends at ${position}`;
}
