import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import * as promises from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { verifyCopy } from "../../blobs/verify-copy.ts";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import { type BlobId, packBlob } from "../../model/blobs/blob-id.ts";
import { blobPath } from "../../model/node/host-directories.ts";
import { openBlobFiles } from "../testing/open-blob-files.ts";
import type { BlobFiles } from "./blob-files.ts";
import * as bundleFile from "./bundle-file.ts";

const { TABLE_BYTES } = bundleFile;

let root = "";
let store: BlobFiles;
let large: BlobId;
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), "nl-bundles-"));
  store = openBlobFiles(root);
  large = await write("x".repeat(300_000));
});
afterEach(() => {
  store.stop();
  rmSync(root, { recursive: true, force: true });
});

async function* chunksOf(text: string): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < text.length; at += 5_000) yield Buffer.from(text.slice(at, at + 5_000));
}

const write = async (text: string): Promise<BlobId> =>
  (await store.write(chunksOf(text), "pack", "soon")).id;

const idFor = (text: string): BlobId => packBlob(Bun.CryptoHasher.hash("sha256", text, "hex"));
const read = async (text: string): Promise<string | undefined> =>
  (await store.read({ id: idFor(text), offset: 0, length: 2 ** 20 }))?.data.toString();
const texts = (count: number): string[] => Array.from({ length: count }, (_, at) => `<${at}>`);

const bundlePath = (name = ""): string => join(root, "store", "bundles", name);
const bundles = (): string[] => (existsSync(bundlePath()) ? readdirSync(bundlePath()) : []);

/** A compaction can delete a bundle between the listing and its read. The listing is then repeated. */
function isOnDisk(text: string): boolean {
  const names = bundles();
  try {
    return names.some((name) => readFileSync(bundlePath(name)).includes(text));
  } catch (cause) {
    if (names.every((name) => existsSync(bundlePath(name)))) throw cause;
    return isOnDisk(text);
  }
}

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await Bun.sleep(1);
}

/** Whatever `meanwhile` does is found by the next start. */
async function restart(meanwhile = (): void => {}, options = {}): Promise<void> {
  store.stop();
  meanwhile();
  store = openBlobFiles(root, options);
  await listed();
}

/** Returns a function that compacts once, until the first bundle is deleted or a retry is due. */
async function restartWithManualCompaction(): Promise<() => Promise<void>> {
  const due: (() => void)[] = [];
  const after = (_: number, callback: () => void) => {
    due.push(callback);
    return () => {};
  };
  await restart(undefined, { timers: { after, soon: setImmediate } });
  return async () => {
    due.shift()?.();
    await until(() => due.length > 0 || !bundles().includes("1.bundle"));
  };
}

async function listed(): Promise<BlobId[]> {
  const ids: BlobId[] = [];
  for (let cursor: string | null = ""; cursor !== null;) {
    const { blobs, next } = await store.page(cursor);
    ids.push(...blobs.map(({ id }) => id));
    cursor = next;
  }
  return ids.filter((id) => id !== large).sort();
}

function flip(position: number): void {
  const bytes = readFileSync(bundlePath("1.bundle"));
  bytes.writeUInt8(bytes.readUInt8(position) ^ 1, position);
  writeFileSync(bundlePath("1.bundle"), bytes);
}

test("small packs share files, and are read, listed and counted after a restart", async () => {
  const ids = await Promise.all(texts(1_100).map(write));
  const { usedBytes } = store.space();

  await restart();
  ids.push(await write("later"));

  expect(bundles().sort()).toEqual(["1.bundle", "2.bundle"]);
  expect(await listed()).toEqual(ids.sort());
  expect([await read("<0>"), await read("<1099>")]).toEqual(["<0>", "<1099>"]);
  expect(store.space().usedBytes).toBe(usedBytes + 4096);
});

test("a read never returns the bytes of the next blob", async () => {
  const [id] = await Promise.all([write("mine"), write("theirs")]);

  const slices = [2, 4, 6].map((offset) => store.read({ id, offset, length: 100 }));

  expect((await Promise.all(slices)).map((slice) => `${slice?.data}`)).toEqual(["ne", "", ""]);
});

test("a removed blob leaves the disk, and the last one takes the file with it", async () => {
  await Promise.all(["secret", "kept"].map(write));

  store.remove(idFor("secret"));
  await until(() => `${bundles()}` === "2.bundle");

  expect([isOnDisk("secret"), await read("kept")]).toEqual([false, "kept"]);
  store.remove(idFor("kept"));
  await until(() => bundles().length === 0);
});

test("blobs that are removed while their bundle is compacted stay removed", async () => {
  const ids = await Promise.all(texts(40).map(write));

  for (const id of ids) {
    store.remove(id);
    await Bun.sleep(1);
  }

  await until(() => bundles().length === 0);
  expect(await listed()).toEqual([]);
});

test("removed data is erased even if no new bundle can be written", async () => {
  await Promise.all(["secret", "kept"].map(write));
  const compact = await restartWithManualCompaction();
  mkdirSync(bundlePath("2.bundle"));

  store.remove(idFor("secret"));
  await compact();

  expect(readFileSync(bundlePath("1.bundle")).includes("secret")).toBe(false);
  await restart(() => rmSync(bundlePath("2.bundle"), { recursive: true }));
  expect([await read("secret"), await read("kept")]).toEqual([undefined, "kept"]);
});

test("a read that ends early, as before a bad sector, destroys no blob", async () => {
  await Promise.all(["removed", "kept"].map(write));
  const compact = await restartWithManualCompaction();
  const path = bundlePath("1.bundle");
  const [bytes, stats] = [readFileSync(path), fs.statSync(path)];
  truncateSync(path, bytes.length - 2);
  using _ = spyOn(fs, "fstatSync").mockReturnValue(stats);

  const state = await verifyCopy(store, idFor("kept"));
  store.remove(idFor("removed"));
  await compact();
  appendFileSync(path, bytes.subarray(-2));

  expect([state, await read("kept")]).toEqual(["unreadable", "kept"]);
});

test("compaction does not store the result of one wrong read", async () => {
  await Promise.all(["removed", "kept"].map(write));
  const compact = await restartWithManualCompaction();
  const wrong = readFileSync(bundlePath("1.bundle")).fill(1);
  using _ = spyOn(bundleFile, "readBytes").mockResolvedValueOnce(wrong);

  store.remove(idFor("removed"));
  await compact();

  expect(await read("kept")).toBe("kept");
});

test("listings while a bundle is created lose none of its blobs", async () => {
  const { writeFile } = promises;
  using _ = spyOn(promises, "writeFile").mockImplementationOnce(async (...args) => {
    await listed();
    await writeFile(...args);
  });
  await write("first");

  await listed();
  store.remove(await write("second"));
  await until(() => !isOnDisk("second"));

  expect(await read("first")).toBe("first");
});

test("data that a crash left without an entry is deleted", async () => {
  await write("kept");

  await restart(() => appendFileSync(bundlePath("1.bundle"), "unfinished"));
  await until(() => `${bundles()}` === "2.bundle");

  expect([isOnDisk("unfinished"), await read("kept")]).toEqual([false, "kept"]);
});

test("a blob that a crash left in two bundles is removed from both", async () => {
  const id = await write("twice");

  await restart(() => writeFileSync(bundlePath("2.bundle"), readFileSync(bundlePath("1.bundle"))));
  expect(await listed()).toEqual([id]);
  store.remove(id);

  await until(() => bundles().length === 0);
});

test.each([
  ["its entry", () => flip(44 + 3), "missing"],
  ["its data", () => flip(TABLE_BYTES + 5), "damaged"],
  ["a truncation", () => truncateSync(bundlePath("1.bundle"), TABLE_BYTES + 5), "missing"],
])("damage to a blob by %s spares the rest of the bundle", async (_, damage, state) => {
  await write("kept");
  const id = await write("hit");

  await restart(damage);

  expect([await verifyCopy(store, id), await read("kept")]).toEqual([state, "kept"]);
  await write("hit");
  await restart();
  expect(await verifyCopy(store, id)).toBe("intact");
});

test("a bundle that cannot be read is kept, and found again by a later listing", async () => {
  const id = await write("kept");
  const [path, aside] = [bundlePath("1.bundle"), join(root, "aside")];
  renameSync(path, aside);

  await restart(() => symlinkSync(path, path));
  const other = await write("other");

  expect(await listed()).toEqual([other]);
  renameSync(aside, path);
  expect(await listed()).toEqual([id, other].sort());
});

test("the blobs of a bundle that cannot be read are not missing, and return with it", async () => {
  const id = await write("kept");
  const [path, aside] = [bundlePath("1.bundle"), join(root, "aside")];
  renameSync(path, aside);

  await restart(() => symlinkSync(path, path));

  expect(await verifyCopy(store, id)).toBe("unreadable");
  renameSync(aside, path);
  await until(() => store.sizeOf(id) !== null);
  expect(await verifyCopy(store, idFor("never stored"))).toBe("missing");
});

test("a listing forgets no bundle because of a disk error", async () => {
  const id = await write("kept");
  const [path, aside] = [bundlePath("1.bundle"), join(root, "aside")];
  renameSync(path, aside);
  symlinkSync(path, path);

  expect([await listed(), await verifyCopy(store, id)]).toEqual([[id], "unreadable"]);
});

test("the blobs of a bundle that was deleted by hand are missing, and can be stored again", async () => {
  const id = await write("lost");

  rmSync(bundlePath(), { recursive: true });

  expect([await listed(), store.sizeOf(id)]).toEqual([[], null]);
  await write("lost");
  expect(await read("lost")).toBe("lost");
});

test("data that does not match its hash is not stored", async () => {
  const writing = store.write(chunksOf("wrong"), idFor("right"), "now");

  await expect(writing).rejects.toBeInstanceOf(BadCopyError);
  expect(await listed()).toEqual([]);
});

test("an unbundled blob has one copy, in its own file, also when it is written again", async () => {
  const id = await write("input");

  await store.unbundle(id);
  await write("input");
  await until(() => bundles().length === 0);

  expect(readFileSync(blobPath(root, id), "utf8")).toBe("input");
  expect(await listed()).toEqual([id]);
});

test("urgent blobs that arrive during a write share the next one", async () => {
  const { appendEntries } = bundleFile;
  const disk = Promise.withResolvers<void>();
  using append = spyOn(bundleFile, "appendEntries").mockImplementation((...words) =>
    disk.promise.then(() => appendEntries(...words)),
  );

  const writes: Promise<unknown>[] = [];
  for (const text of texts(4)) {
    writes.push(store.write(chunksOf(text), "pack", "now"));
    await until(() => append.mock.calls.length > 0);
    await nextTurn();
    await nextTurn();
  }
  disk.resolve();
  await Promise.all(writes);

  expect(append.mock.calls.map(([, entries]) => entries.length)).toEqual([1, 3]);
});
