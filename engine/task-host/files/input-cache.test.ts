import { afterEach, beforeEach, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { packFiles } from "../../blobs/formats/files-pack.ts";
import { writePack } from "../../blobs/formats/pack.ts";
import { orNull } from "../../lib/result.ts";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import { overrideLimits } from "../../model/limits.ts";
import { blobPath } from "../../model/node/host-directories.ts";
import { InputCache } from "./input-cache.ts";
import { unpackWork } from "./unpack-work.ts";

const DATA = randomBytes(2_500_000);
let root = "";
let cache: InputCache;
beforeEach(() => {
  root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "nl-cache-")));
  cache = new InputCache(root, () => true);
});
afterEach(async () => {
  await cache.clear();
  fs.rmSync(root, { recursive: true, force: true });
});

type Stored = { readonly hash: string; readonly path: string; readonly inputs?: BlobId };
type Options = { readonly isShared?: boolean; readonly onBytes?: (bytes: number) => void };

async function store(chunks: AsyncIterable<Uint8Array> | Uint8Array[], kind: string) {
  const bytes = Buffer.concat(await Array.fromAsync(chunks));
  const hash = Bun.CryptoHasher.hash("sha256", bytes, "hex");
  const id = `${hash}.${kind}` as BlobId;
  await Bun.write(blobPath(root, id), bytes);
  return { id, hash, path: blobPath(root, id) };
}

async function upload(): Promise<Stored> {
  await Bun.write(join(root, "d/data"), DATA);
  const script = "echo a >d/a; ln d/a d/b; ln -s a d/c; tar -c d/a d/b d/c d/data";
  return store([Bun.spawnSync(["sh", "-ec", script], { cwd: root }).stdout], "tar");
}

async function artifact(): Promise<Stored> {
  const file = { path: "data", sizeBytes: DATA.length, executable: false, offset: 0, data: DATA };
  const files = await store(packFiles("job.1", [file]), "pack");
  const index = () => ({ upload: null, parts: [{ directory: "d", files: files.id }] });
  return { ...files, inputs: (await store(writePack([], index), "pack")).id };
}

/** Checks the large file of a new attempt and the reported progress, and returns the file's path. */
async function unpack(
  { hash, inputs }: Stored,
  { isShared = true, onBytes }: Options = {},
): Promise<string> {
  const directory = fs.mkdtempSync(join(root, "task-"));
  let reportedBytes = 0;
  const onUnpacked = (bytes: number): void => {
    reportedBytes += bytes;
    onBytes?.(bytes);
  };
  const { signal } = new AbortController();
  const node = { hostDirectory: join(root, "host"), hasFreeSpace: () => true, cache };
  const task = { directory, hash, user: { uid: 1, gid: 1 }, signal, isShared, onUnpacked };
  await unpackWork({ ...node, ...task }, inputs);
  const path = join(directory, "upload/d/data");
  expect(fs.readFileSync(path).equals(DATA)).toBe(true);
  expect(reportedBytes).toBeGreaterThanOrEqual(DATA.length);
  return path;
}

const cacheFiles = (): string[] =>
  fs
    .readdirSync("/proc/self/fd")
    .map((fd) => `/proc/self/fd/${fd}`)
    .filter((path) => orNull(() => fs.readlinkSync(path))?.startsWith(`${root}/input-`));

const damage = (path: string): void => fs.writeFileSync(path, "x".repeat(99_999), { flag: "r+" });

const INPUTS = Object.entries({ upload, artifact });

test.each(INPUTS)("an %s is decoded once, and no attempt changes another's", async (_, create) => {
  const stored = await create();
  const [first, second] = await Promise.all([unpack(stored), unpack(stored)]);

  damage(first);
  damage(stored.path);
  await unpack(stored);

  expect(fs.readFileSync(second).equals(DATA)).toBe(true);
  expect(cacheFiles()).toHaveLength(1);
});

test.each(INPUTS)("attempts copy a cached %s one after another", async (_, create) => {
  const stored = await create();
  const writers: string[] = [];
  const noteWriter = (name: string) => (bytes: number) => {
    if (bytes > 0 && writers.at(-1) !== name) writers.push(name);
  };

  await Promise.all(["a", "b", "c"].map((name) => unpack(stored, { onBytes: noteWriter(name) })));

  expect(writers.toSorted()).toEqual(["a", "b", "c"]);
});

const open = (onWait = (): void => {}) =>
  cache.open({ id: "a", storedBytes: DATA.length, isShared: true, decode: async () => {}, onWait });

test("an attempt that stops waiting for its turn neither blocks nor admits the next", async () => {
  const first = await open();
  const stopped = open(() => AbortSignal.abort(new Error("stopped")).throwIfAborted());
  await expect(stopped).rejects.toThrow("stopped");
  const waiting = Promise.withResolvers<string>();

  const next = open(() => waiting.resolve("waiting"));
  expect(await Promise.race([next, waiting.promise])).toBe("waiting");
  first?.[Symbol.dispose]();

  using use = await next;
  expect(use).not.toBeNull();
});

test("an input that is dropped while an attempt waits is not used again", async () => {
  const first = await open();
  const next = open();

  await cache.clear();
  first?.[Symbol.dispose]();

  expect(await next).toBeNull();
});

test.each(INPUTS)("a damaged cache of an %s is dropped and fails nothing", async (_, create) => {
  const stored = await create();
  await unpack(stored);

  damage(cacheFiles()[0] ?? expect.unreachable());
  await unpack(stored);

  expect(cacheFiles()).toEqual([]);
});

test.each(INPUTS)("a damaged %s is not cached", async (_, create) => {
  const stored = await create();
  damage(stored.path);

  await expect(unpack(stored)).rejects.toThrow("damaged");

  expect(cacheFiles()).toEqual([]);
});

test("the input of a single job is cached at its second use, with its links and times", async () => {
  const stored = await upload();
  const list = (path: string): string =>
    `${Bun.spawnSync(["stat", "-c", "%N %a %h %u %Y", "a", "b", "data"], { cwd: dirname(path) }).stdout}`;

  const first = await unpack(stored, { isShared: false });
  expect(cacheFiles()).toEqual([]);
  const second = await unpack(stored, { isShared: false });

  expect(cacheFiles()).toHaveLength(1);
  expect(list(second)).toBe(list(first));
  expect(fs.readlinkSync(join(dirname(second), "c"))).toBe("a");
});

test.each([{ cachedInputBytes: 2_000_000 }, { cachedInputFiles: 2 }, { cachedInputs: 0 }])(
  "an input over %j is unpacked without the cache",
  async (limits) => {
    using _limits = overrideLimits(limits);

    await unpack(await upload());

    expect(cacheFiles()).toEqual([]);
  },
);

test("an unused input leaves the disk", async () => {
  await unpack(await upload());
  expect(cacheFiles()).toHaveLength(1);

  using _limits = overrideLimits({ cachedInputMillis: 0 });

  while (cacheFiles().length > 0) await Bun.sleep(50);
});

test("is not empty until a forgotten input has left the disk", async () => {
  await unpack(await upload());

  const cleared = cache.clear();

  expect(cache.isEmpty).toBe(false);
  await cleared;
  expect(cache.isEmpty).toBe(true);
});
