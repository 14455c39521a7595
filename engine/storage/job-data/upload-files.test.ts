import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ok } from "../../lib/result.ts";
import type { Uploader } from "../../platform/upload-store.ts";
import * as directories from "../small-files/sync-directory.ts";
import { chargedBytes } from "./upload-directory.ts";
import { UploadFiles } from "./upload-files.ts";

const hashOf = (text: string | Buffer): string =>
  new Bun.CryptoHasher("sha256").update(text).digest("hex");

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-uploads-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Room for three small uploads. */
const uploader = (user: string): Uploader => ({ user, limitBytes: 3 * chargedBytes(0) });

function send(uploads: UploadFiles, user: string, text: string, [from, to] = [0, text.length]) {
  const data = Buffer.from(text.slice(from, to));
  const chunk = { hash: hashOf(text), totalBytes: text.length, offset: from, data };
  return uploads.put(chunk, uploader(user));
}

test("an interrupted upload is removed after ten minutes, without another upload", async () => {
  jest.useFakeTimers();
  try {
    const uploads = new UploadFiles(directory);
    const sweep = jest.spyOn(uploads, "sweep");
    const filesAfter = async (minutes: number): Promise<number> => {
      jest.advanceTimersByTime(minutes * 60_000);
      await sweep.mock.results.at(-1)?.value;
      return readdirSync(directory).length;
    };
    await send(uploads, "alice", "interrupted", [0, 4]);

    expect([await filesAfter(9), await filesAfter(2)]).toEqual([1, 0]);
  } finally {
    jest.useRealTimers();
  }
});

test.each([
  ["at the limit", [4096], 1000, true],
  ["over the limit", [4097], 1000, false],
  ["over the limit, sent byte by byte", [4097], 1, false],
  ["whose members exceed the limit together", [4096, 1], 1000, false],
])("counts the unpacked bytes of a compressed archive %s", async (_, sizes, chunkBytes, fits) => {
  const options = { limitBytes: () => 4096 };
  const uploads = new UploadFiles(directory, undefined, options);
  const archive = Buffer.concat(sizes.map((size) => Bun.gzipSync(new Uint8Array(size))));
  const whole = { hash: hashOf(archive), totalBytes: archive.length };
  const errors: string[] = [];

  for (let offset = 0; offset < archive.length; offset += chunkBytes) {
    const data = archive.subarray(offset, offset + chunkBytes);
    const taken = await uploads.put({ ...whole, offset, data }, uploader("alice"));
    if (!taken.ok) errors.push(taken.error.message);
  }

  const restarted = new UploadFiles(directory, undefined, options);
  expect(errors).toEqual(fits ? [] : [expect.stringContaining("unpacks to more than the limit")]);
  for (const store of [uploads, restarted])
    expect(await store.unpackedBytes(whole.hash)).toBe(fits ? 4096 : null);
  expect(readdirSync(directory).filter((name) => name.endsWith(".part"))).toEqual([]);
});

test("accepts invalid gzip data, which its job reports", async () => {
  const data = Buffer.from([0x1f, 0x8b, 8, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]);
  const chunk = { hash: hashOf(data), totalBytes: data.length, offset: 0, data };

  const taken = await new UploadFiles(directory).put(chunk, uploader("alice"));

  expect(taken).toEqual(ok({ offset: data.length, complete: true }));
});

test("a user owns an upload only after sending all of it, also after a restart", async () => {
  const uploads = new UploadFiles(directory);
  await send(uploads, "alice", "private");

  expect(await send(uploads, "bob", "private", [0, 0])).toEqual(ok({ offset: 0, complete: false }));
  const guess = { hash: hashOf("private"), totalBytes: 7, offset: 0, data: Buffer.from("guessed") };
  expect(await uploads.put(guess, uploader("bob"))).toMatchObject({ ok: false });
  await send(uploads, "carol.b", "private");

  const restarted = new UploadFiles(directory);
  const owners = ["alice", "bob", "carol.b", "carol"].map((user) =>
    restarted.has(guess.hash, user),
  );
  expect(await Promise.all(owners)).toEqual([true, false, true, false]);
  expect(Buffer.from((await restarted.read(guess.hash, 0))?.data ?? []).toString()).toBe("private");
});

test("a user cannot finish or disturb the upload that another has begun", async () => {
  const uploads = new UploadFiles(directory);
  await send(uploads, "alice", "private", [0, 6]);

  const last = await send(uploads, "bob", "private", [6, 7]);
  for (let i = 0; i < 40; i++) {
    const chunk = { hash: hashOf(`${i}`), totalBytes: 2, offset: 0, data: Buffer.from("x") };
    await uploads.put(chunk, { user: "bob", limitBytes: 2 ** 30 });
  }

  expect(last).toEqual(ok({ offset: 0, complete: false }));
  expect(await send(uploads, "alice", "private", [6, 7])).toEqual(
    ok({ offset: 7, complete: true }),
  );
});

test("a user at the limit loses their own unneeded uploads, and nobody else's", async () => {
  const uploads = new UploadFiles(directory, () => new Set([hashOf("waiting")]));
  await send(uploads, "alice", "shared");
  for (const text of ["waiting", "shared", "old"]) await send(uploads, "bob", text);
  for (const text of ["waiting", "shared", "old"]) {
    utimesSync(join(directory, `${hashOf(text)}.tar`), new Date(), new Date(Date.now() - 60_000));
  }

  for (const text of ["new", "newer"]) await send(uploads, "bob", text);

  const his = ["waiting", "shared", "old", "new", "newer"].map((text) =>
    uploads.has(hashOf(text), "bob"),
  );
  expect(await Promise.all(his)).toEqual([true, false, false, true, true]);
  expect(await uploads.has(hashOf("shared"), "alice")).toBe(true);
  expect(await uploads.read(hashOf("old"), 0)).toBeNull();
});

test("needed uploads beyond the limit are rejected, even when they are sent at once", async () => {
  const texts = ["a", "b", "c", "d", "e"];
  const uploads = new UploadFiles(directory, () => new Set(texts.map(hashOf)));

  const answers = await Promise.all(texts.map((text) => send(uploads, "bob", text)));

  expect(answers.filter((answer) => answer.ok)).toHaveLength(3);
  expect(answers.find((answer) => !answer.ok)).toMatchObject({ error: { code: "refused" } });
  expect(await send(uploads, "alice", "e")).toMatchObject({ value: { complete: true } });
});

test("an upload that is being completed counts once towards the limit", async () => {
  const texts = ["a", "b", "c"];
  const uploads = new UploadFiles(directory, () => new Set(texts.map(hashOf)));
  await send(uploads, "bob", "a");
  const [stored, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const sync = jest.spyOn(directories, "syncDirectory").mockImplementationOnce(() => {
    stored.resolve();
    return resumed.promise;
  });
  const second = send(uploads, "bob", "b");
  await stored.promise;

  const third = await send(uploads, "bob", "c");

  resumed.resolve();
  sync.mockRestore();
  expect([(await second).ok, third.ok]).toEqual([true, true]);
});

test("an upload is not released within an hour after its user sent it, or requested it", async () => {
  const uploads = new UploadFiles(directory);
  const [data, hash] = [Buffer.from("sent"), hashOf("sent")];
  const alice = { user: "alice", limitBytes: 2 ** 30 };
  await uploads.put({ hash, totalBytes: data.length, offset: 0, data }, alice);
  const age = (): void => {
    for (const name of readdirSync(directory)) utimesSync(join(directory, name), 0, 0);
  };
  expect(uploads.release(hash)).toBe(false);

  age();
  await uploads.has(hash, "alice");
  expect(uploads.release(hash)).toBe(false);

  age();
  expect(uploads.release(hash)).toBe(true);
  expect(await uploads.has(hash, "alice")).toBe(false);
});

test("a chunk that has overtaken earlier ones waits for them", async () => {
  const uploads = new UploadFiles(directory);
  const last = { hash: hashOf("abcd"), totalBytes: 4, offset: 3, data: Buffer.from("d") };
  await send(uploads, "ann", "abcd", [0, 2]);

  const early = uploads.put({ ...last, isPipelined: true }, uploader("ann"));
  await send(uploads, "ann", "abcd", [0, 0]);
  await send(uploads, "ann", "abcd", [1, 3]);

  expect(await early).toEqual(ok({ offset: 4, complete: true }));
});

test("a query shows whether an upload fits, and a disk that fills removes its beginning", async () => {
  let spareBytes = 2 ** 33;
  const space = { limitBytes: () => 2 ** 34, spareBytes: () => spareBytes };
  const uploads = new UploadFiles(directory, undefined, space);
  const put = async (totalBytes: number, text = "", offset = 0) => {
    const chunk = { hash: hashOf(""), totalBytes, offset, data: Buffer.from(text) };
    const taken = await uploads.put(chunk, { user: "ann", limitBytes: 2 ** 32 });
    return taken.ok ? "accepted" : taken.error.message;
  };

  expect(await put(2 ** 35)).toContain("16.0 GiB (upload-limit)");
  expect(await put(2 ** 34)).toContain("min-free");
  expect(await put(2 ** 33)).toContain("per user");
  expect(await put(2 ** 31, "a")).toBe("accepted");
  spareBytes = 2 ** 30;
  expect(await put(2 ** 31, "b", 1)).toContain("min-free");
  expect(readdirSync(directory)).toEqual([]);
});
