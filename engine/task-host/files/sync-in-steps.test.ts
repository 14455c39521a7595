import { expect, test } from "bun:test";
import { open } from "node:fs/promises";
import { writeChunks } from "./unpack-upload.ts";

const MIB = 1024 * 1024;

test.each([
  [1024, 40],
  [1025, 16],
])("of a file of %d MiB, %d of 40 MiB are unpacked without a sync", async (size, expected) => {
  // It cannot be synced, so the first sync ends the writing.
  await using file = await open("/dev/null", "w");
  let count = 0;
  async function* chunks(): AsyncGenerator<Buffer> {
    while (count < 40) {
      count += 1;
      yield Buffer.alloc(MIB);
    }
  }

  await Promise.allSettled([writeChunks(file.fd, chunks(), size * MIB)]);

  expect(count).toBe(expected);
});
