import { afterEach, beforeEach, expect, mock, spyOn, test } from "bun:test";
import { randomBytes } from "node:crypto";
import {
  linkSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packFiles } from "../../blobs/formats/files-pack.ts";
import { blobHash } from "../../model/blobs/blob-id.ts";
import { ArtifactContents } from "./artifact-contents.ts";
import { ARTIFACTS_INDEX, ARTIFACTS_PACK } from "./artifact-index.ts";
import { packArtifacts, STEP_BYTES } from "./pack-artifacts.ts";
import { readArtifacts } from "./read-artifacts.ts";
import { SharedFiles } from "./shared-files.ts";

const ALL = { path: "", list: false };
const RANDOM = randomBytes(3 * STEP_BYTES);
const MIXED = [10, 0, 2 * STEP_BYTES + 70_001, 5, STEP_BYTES];

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-pack-"));
});
afterEach(() => {
  mock.restore();
  rmSync(directory, { recursive: true, force: true });
});

/** Costs a fraction of SHA-256, which only the id of a pack needs. */
const checksum = (chunks: readonly Uint8Array[]): number =>
  chunks.reduce((sum, chunk) => Bun.hash.crc32(chunk, sum), 0);

const hash = (chunks: readonly Uint8Array[]): string =>
  chunks.reduce((hasher, chunk) => hasher.update(chunk), new Bun.SHA256()).digest("hex");

/** By the sizes of the files, which determine their contents. */
const packHashes = new Map<string, string>();

/** Returns the checksum of the contents, and the hash of the pack that a stream of them gives. */
async function leave(sizes: readonly number[]) {
  const contents = sizes.map((size, i) => RANDOM.subarray(i, i + size));
  const index = contents.map((content, i) => {
    writeFileSync(join(directory, `artifact-${i}`), content);
    return { path: `f${i}`, executable: false, file: `artifact-${i}`, sizeBytes: content.length };
  });
  writeFileSync(join(directory, ARTIFACTS_INDEX), JSON.stringify(index));
  const pack =
    packHashes.get(sizes.join()) ??
    hash(await Array.fromAsync(packFiles("a.1", readArtifacts(directory, ALL))));
  packHashes.set(sizes.join(), pack);
  return { contents: checksum(contents), pack };
}

/** Small files of two steps, in shared files. The first is empty, and the last is out of order. */
async function leaveShared() {
  const contents = Array.from({ length: 100 }, (_, i) => RANDOM.subarray(i, i + (i && 60_000)));
  const shared = new SharedFiles(directory);
  const index = [...contents.keys()].map((at) => {
    const i = (at + 99) % 100;
    const content = contents[i] as Buffer;
    const head = { path: `f${100 + i}`, executable: false, sizeBytes: content.length };
    return { ...head, ...shared.add(content, `artifact-${at}`) };
  });
  shared.flush();
  writeFileSync(join(directory, ARTIFACTS_INDEX), JSON.stringify(index));
  const pack = hash(await Array.fromAsync(packFiles("a.1", readArtifacts(directory, ALL))));
  return { contents: checksum(contents), pack };
}

const read = async (): Promise<number> =>
  checksum((await Array.fromAsync(readArtifacts(directory, ALL))).map(({ data }) => data));

const usedBytes = (): number =>
  readdirSync(directory).reduce(
    (sum, name) => sum + statSync(join(directory, name)).blocks * 512,
    0,
  );

/** Runs `action` instead of each sync, when a step is on the disk twice. */
async function onSync(action: (pack: FileHandle) => Promise<void>): Promise<void> {
  await using handle = await open(directory, "r");
  const prototype: FileHandle = Object.getPrototypeOf(handle);
  spyOn(prototype, "datasync").mockImplementation(function (this: FileHandle) {
    return action(this);
  });
}

test.each([[MIXED], [[0]], [[1]], [[STEP_BYTES]], [[STEP_BYTES - 1, 2]]])(
  "files of %j bytes give the same pack as a stream, every time",
  async (sizes) => {
    const expected = await leave(sizes);

    const first = await packArtifacts(directory, "a.1");
    const second = await packArtifacts(directory, "a.1");

    expect(second).toEqual(first);
    expect(blobHash(first.id)).toBe(expected.pack);
    expect(hash([readFileSync(first.path)])).toBe(expected.pack);
    expect(statSync(first.path).size).toBe(first.sizeBytes);
    expect(await read()).toBe(expected.contents);
  },
);

test("one large file needs the space of one step, and can be read at each", async () => {
  const { contents } = await leave([3 * STEP_BYTES]);
  const before = usedBytes();
  const steps: { readonly extraBytes: number; readonly contents: number }[] = [];
  await onSync(
    async () => void steps.push({ extraBytes: usedBytes() - before, contents: await read() }),
  );

  await packArtifacts(directory, "a.1");

  expect(steps.map((step) => step.contents)).toEqual(Array(4).fill(contents));
  expect(Math.max(...steps.map((step) => step.extraBytes))).toBeLessThan(1.5 * STEP_BYTES);
  expect(usedBytes() - before).toBeLessThan(STEP_BYTES / 2);
});

test.each([0, 1, 2, 3])("nothing is lost if step %d does not reach the disk", async (failing) => {
  const expected = await leave(MIXED);
  let step = 0;
  await onSync(async (pack) => {
    if (step++ !== failing) return;
    await pack.write(Buffer.alloc(100), 0, 100, (3 - failing) * STEP_BYTES + 2_000);
    throw new Error("no space left on device");
  });

  await expect(packArtifacts(directory, "a.1")).rejects.toThrow("no space");

  expect(await read()).toBe(expected.contents);
  expect(blobHash((await packArtifacts(directory, "a.1")).id)).toBe(expected.pack);
});

test.each([0, 1])("shared files outlast step %d if it does not reach the disk", async (failing) => {
  const expected = await leaveShared();
  let step = 0;
  await onSync(async (pack) => {
    if (step++ !== failing) return;
    await pack.write(
      Buffer.alloc(STEP_BYTES / 4),
      0,
      STEP_BYTES / 4,
      (1 - failing) * STEP_BYTES + 2_000,
    );
    throw new Error("no space left on device");
  });

  await expect(packArtifacts(directory, "a.1")).rejects.toThrow("no space");

  expect(await read()).toBe(expected.contents);
  expect(readdirSync(directory).includes("artifact-91")).toBe(failing === 0);
  expect(blobHash((await packArtifacts(directory, "a.1")).id)).toBe(expected.pack);
  expect(readdirSync(directory).sort()).toEqual([ARTIFACTS_INDEX, ARTIFACTS_PACK]);
  expect(await read()).toBe(expected.contents);
});

test("a shared file that was cut is not stored", async () => {
  await leaveShared();
  truncateSync(join(directory, "artifact-0"), 100_000);

  await expect(packArtifacts(directory, "a.1")).rejects.toThrow("truncated");
});

test("a read that fails during a sync is reported after that step has been moved", async () => {
  const expected = await leave([STEP_BYTES, 10]);
  const failed = Promise.withResolvers<void>();
  await onSync(async () => {
    await failed.promise;
    expect(await read()).toBe(expected.contents);
  });
  spyOn(ArtifactContents.prototype, "read")
    .mockResolvedValueOnce(readFileSync(join(directory, "artifact-1")))
    .mockImplementationOnce(() => {
      failed.resolve();
      return Promise.reject(new Error("input/output error"));
    });

  await expect(packArtifacts(directory, "a.1")).rejects.toThrow("input/output");

  expect(readdirSync(directory)).not.toContain("artifact-1");
  mock.restore();
  expect(await read()).toBe(expected.contents);
  expect(blobHash((await packArtifacts(directory, "a.1")).id)).toBe(expected.pack);
});

test("a file that a crash has brought back changes nothing", async () => {
  const expected = await leave(MIXED);
  const large = readFileSync(join(directory, "artifact-2"));
  await packArtifacts(directory, "a.1");

  writeFileSync(join(directory, "artifact-2"), large);

  expect(blobHash((await packArtifacts(directory, "a.1")).id)).toBe(expected.pack);
  expect(await read()).toBe(expected.contents);
});

test("two artifacts that are links to one file are both complete", async () => {
  await leave([STEP_BYTES + 70_000, STEP_BYTES + 70_000]);
  rmSync(join(directory, "artifact-1"));
  linkSync(join(directory, "artifact-0"), join(directory, "artifact-1"));
  const contents = await read();

  await packArtifacts(directory, "a.1");

  expect(await read()).toBe(contents);
});

test("a reader that has begun finishes after the files are packed and removed", async () => {
  const { contents } = await leave(MIXED);
  const chunks: Uint8Array[] = [];

  for await (const { data } of readArtifacts(directory, ALL)) {
    if (chunks.push(data) !== 3) continue;
    await packArtifacts(directory, "a.1");
    rmSync(directory, { recursive: true });
  }

  expect(checksum(chunks)).toBe(contents);
});

test.each([0, 100, STEP_BYTES])("a file that was cut to %d bytes is not stored", async (size) => {
  await leave([STEP_BYTES + 500]);
  truncateSync(join(directory, "artifact-0"), size);

  await expect(packArtifacts(directory, "a.1")).rejects.toThrow("truncated");
  await expect(read()).rejects.toThrow("f0 is truncated");
});
