import { expect, test } from "bun:test";
import { packedFiles } from "./files-pack.ts";
import { unpackOutput } from "./output-pack.ts";
import { PackReader, uint32, writePack } from "./pack.ts";

/** A pack with valid checksums, as a personal worker can write it. */
async function forge(content: Buffer, index: object): Promise<PackReader> {
  const bytes = Buffer.concat(await Array.fromAsync(writePack([content], () => index)));
  const read = async (offset: number, length: number) => bytes.subarray(offset, offset + length);
  return new PackReader({ sizeBytes: bytes.length, read });
}

const FILE = { path: "a", position: 0, sizeBytes: 4 };

test.each([
  ["files that share their bytes", [FILE, { ...FILE, path: "b" }]],
  ["a negative size", [{ ...FILE, sizeBytes: -1 }]],
  ["a path that is no text", [{ ...FILE, path: 7 }]],
])("an index with %s is rejected", async (_, files) => {
  const pack = await forge(Buffer.from("data"), { files });

  await expect(packedFiles(pack)).rejects.toThrow("its index is invalid");
});

test("a huge chunk of output is rejected before it is read", async () => {
  const pack = await forge(Buffer.concat([uint32(2), uint32(2 ** 31)]), { marks: [] });

  await expect(unpackOutput(pack, { offset: 0, tailBytes: 0 }).next()).rejects.toThrow(
    "invalid chunk",
  );
});
