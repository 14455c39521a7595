import { expect, test } from "bun:test";
import * as fc from "fast-check";
import type { OutputChunk } from "../../platform/output-reader.ts";
import { packFiles, unpackFiles } from "./files-pack.ts";
import { excerptOf, packOutput, unpackOutput } from "./output-pack.ts";
import { PackReader, writePack } from "./pack.ts";

const bytesOf = async (pack: AsyncIterable<Uint8Array>) =>
  Buffer.concat(await Array.fromAsync(pack));

const readerOf = (stored: Buffer): PackReader =>
  new PackReader({
    sizeBytes: stored.length,
    async read(offset, length, isIntact) {
      const bytes = stored.subarray(offset, offset + length);
      if (!isIntact(bytes)) throw new Error("damaged");
      return bytes;
    },
  });

const patterned = (length: number): Buffer =>
  Buffer.from(Array.from({ length }, (_, at) => at % 251));

async function* outputOf(data: Buffer): AsyncGenerator<OutputChunk> {
  const plain = { stream: "stdout", skippedBytes: 0, skippedCause: "", complete: false } as const;
  for (let offset = 0; offset < data.length; offset += 50_000) {
    yield { ...plain, offset, data: data.subarray(offset, offset + 50_000) };
  }
  yield { ...plain, stream: "none", offset: data.length, data: Buffer.alloc(0), complete: true };
}

const WHOLE = { offset: 0, tailBytes: 0 };
const joined = (chunks: readonly { data: Uint8Array }[]) =>
  Buffer.concat(chunks.map(({ data }) => data));

test("content of any length is read back, also where it ends on a block", async () => {
  const content = patterned(140_000);
  const nearBlock = fc.integer({ min: 65_520, max: 65_540 });
  const lengths = fc.oneof(nearBlock, fc.integer({ min: 0, max: content.length }));
  await fc.assert(
    fc.property(lengths, async (length) => {
      const pack = readerOf(await bytesOf(writePack([content.subarray(0, length)], () => 7)));

      expect(await pack.index()).toEqual({ index: 7, contentBytes: length });
      expect((await pack.read(0, length)).equals(content.subarray(0, length))).toBe(true);
    }),
  );
});

test("a flipped bit or a missing end is never returned as data", async () => {
  const stored = await bytesOf(packOutput("a.1", outputOf(patterned(200_000))));
  const flipped = Buffer.from(stored);
  flipped.writeUInt8(flipped.readUInt8(100_000) ^ 1, 100_000);

  for (const damaged of [flipped, stored.subarray(0, -9)]) {
    await expect(Array.fromAsync(unpackOutput(readerOf(damaged), WHOLE))).rejects.toThrow(
      "damaged",
    );
  }
});

test("output is read from any offset, and from its tail", async () => {
  const data = patterned(1_500_000);
  const stored = await bytesOf(packOutput("a.1", outputOf(data)));
  const read = async (range: typeof WHOLE) =>
    joined(await Array.fromAsync(unpackOutput(readerOf(stored), range)));

  expect((await read({ offset: 1_234_567, tailBytes: 0 })).equals(data.subarray(1_234_567))).toBe(
    true,
  );
  expect((await read({ offset: 0, tailBytes: 10 })).equals(data.subarray(-10))).toBe(true);
});

test("an excerpt keeps the head and the tail, and reports the bytes between them", async () => {
  const data = patterned(1_000_000);
  const pack = readerOf(await bytesOf(packOutput("a.1", outputOf(data))));

  const chunks = await Array.fromAsync(excerptOf(pack));

  const ends = Buffer.concat([data.subarray(0, 65_536), data.subarray(-65_536)]);
  expect(joined(chunks).equals(ends)).toBe(true);
  expect(chunks.filter(({ skippedBytes }) => skippedBytes > 0)).toMatchObject([
    { skippedBytes: data.length - ends.length, skippedCause: "quota" },
  ]);
  expect(chunks.map(({ complete }) => complete).indexOf(true)).toBe(chunks.length - 1);
});

test("equal files of two attempts are different blobs, and a truncated file is none", async () => {
  const file = { path: "f", sizeBytes: 2, executable: false, offset: 0, data: Buffer.from("ab") };
  const [first, second] = [
    await bytesOf(packFiles("a.1", [file])),
    await bytesOf(packFiles("b.1", [file])),
  ];

  expect(first.equals(second)).toBe(false);
  expect(await Array.fromAsync(unpackFiles(readerOf(first), { path: "", list: false }))).toEqual([
    file,
  ]);
  await expect(bytesOf(packFiles("a.1", [{ ...file, sizeBytes: 3 }]))).rejects.toThrow(
    "f is truncated",
  );
});
