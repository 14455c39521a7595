import { afterEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packBlob } from "../../model/blobs/blob-id.ts";
import { blobPath } from "../../model/node/host-directories.ts";
import { openBlobFiles } from "../testing/open-blob-files.ts";

const id = packBlob(Bun.CryptoHasher.hash("sha256", "data", "hex"));
const directories: string[] = [];
afterEach(() => {
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true });
});

/** A store without capacity, and a blob in a file below `parent`. */
function storeAndFile(parent: string) {
  const [directory = "", other = ""] = [tmpdir(), parent].map((one) =>
    mkdtempSync(join(one, "nl-link-")),
  );
  directories.push(directory, other);
  const store = openBlobFiles(directory, { limitBytes: () => 0 });
  const file = { id, sizeBytes: 4, path: join(other, "pack") };
  writeFileSync(file.path, "data");
  return { store, file, stored: blobPath(directory, id) };
}

test("a linked file shares its space with the blob, and is counted once", async () => {
  const { store, file, stored } = storeAndFile(tmpdir());

  await store.link(file);
  await store.link(file);

  expect(statSync(stored).ino).toBe(statSync(file.path).ino);
  expect(statSync(stored).nlink).toBe(2);
  expect(store.excessBytes).toBe(4096);
});

test("a file of another file system is stored too", async () => {
  const { store, file, stored } = storeAndFile("/dev/shm");

  expect(await store.link(file)).toEqual({ id, sizeBytes: 4 });
  expect(readFileSync(stored, "utf8")).toBe("data");
});

test("a file that was removed with its task is an error of the call, not of the process", async () => {
  const { store, file } = storeAndFile(tmpdir());
  rmSync(file.path);

  // Many at once, so that some fail to open the file before their copy has begun.
  const results = await Promise.allSettled(Array.from({ length: 50 }, () => store.link(file)));

  const failure = { status: "rejected", reason: { code: "ENOENT" } };
  expect(results).toMatchObject(results.map(() => failure));
  expect(store.excessBytes).toBe(0);
});
