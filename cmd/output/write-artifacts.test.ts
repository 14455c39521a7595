import { afterEach, beforeEach, expect, test } from "bun:test";
import {
  closeSync,
  constants,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ok } from "../../engine/lib/result.ts";
import { writeArtifacts } from "./write-artifacts.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-cp-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Each file in two chunks. */
async function* chunks(paths: readonly string[], sizeBytes = 4) {
  for (const path of paths) {
    for (const [offset, text] of [
      [0, "ab"],
      [2, "cd"],
    ] as const) {
      yield ok({ path, sizeBytes, executable: path === "run", offset, data: Buffer.from(text) });
    }
  }
}

async function write(paths: readonly string[], path: string, target: string): Promise<string> {
  const out: string[] = [];
  const world = { out: (text: string | Uint8Array) => void out.push(`${text}`), err: () => {} };
  await writeArtifacts(chunks(paths), { path, target: target && join(directory, target), world });
  return out.join("");
}

const files = (): readonly string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name).slice(directory.length + 1))
    .sort();

test("a file is written into a directory or under a new name", async () => {
  mkdirSync(join(directory, "there"));

  await write(["out/x"], "out/x", "there");
  await write(["out/x"], "out/x", "made/");
  await write(["run"], "run", "name");

  expect(files()).toEqual(["made/x", "name", "there/x"]);
  expect(readFileSync(join(directory, "made/x"), "utf8")).toBe("abcd");
  expect(statSync(join(directory, "name")).mode & 0o100).toBe(0o100);
});

test("a directory, or all artifacts, keep their paths under the target", async () => {
  await write(["a/out/x", "a/out/deep/y"], "a/out", "one/");
  await write(["out/x", "/tmp/z"], "", "all");

  expect(files()).toEqual(["all/out/x", "all/tmp/z", "one/out/deep/y", "one/out/x"]);
});

test("a path that escapes the directory is rejected", async () => {
  const writing = write(["../../x"], "", "all");

  await expect(writing).rejects.toThrow("outside the destination directory");
  expect(files()).toEqual([]);
});

test("a truncated file is not written", async () => {
  const world = { out: () => {}, err: () => {} };
  const writing = writeArtifacts(chunks(["x"], 5), { path: "x", target: `${directory}/x`, world });

  await expect(writing).rejects.toThrow("only 4 of 5 bytes");
  expect(files()).toEqual([]);
});

test("links, empty directories and times are restored, but no link out of the destination", async () => {
  const chunk = { sizeBytes: 0, executable: false, offset: 0, data: Buffer.alloc(0) };
  const link = (path: string, target: string) => ok({ ...chunk, path, kind: "link", target });
  async function* entries() {
    yield ok({ ...chunk, path: "out/empty", kind: "directory" });
    yield ok({ ...chunk, path: "out/v1", modifiedAt: 1_000_000 });
    yield* [link("out/current", "v1"), link("out/up", "../out/v1"), link("out/here", ".")];
    yield* [link("out/a", "/etc"), link("out/b", "../../x"), link("out/c", "here/../..")];
  }
  const warnings: string[] = [];
  const world = { out: () => {}, err: (text: unknown) => void warnings.push(`${text}`) };

  const code = await writeArtifacts(entries(), { path: "", target: directory, world });

  const out = join(directory, "out");
  expect(readdirSync(out).sort()).toEqual(["current", "empty", "here", "up", "v1"]);
  expect(statSync(join(out, "current")).mtimeMs).toBe(1_000_000);
  expect([code, warnings.join("").match(/the link out/g)?.length]).toEqual([8, 3]);
});

test("a pipe is written to, and not replaced", async () => {
  const pipe = join(directory, "pipe");
  Bun.spawnSync(["mkfifo", pipe]);
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);

  await write(["x"], "x", "pipe");

  expect(readFileSync(reader, "utf8")).toBe("abcd");
  closeSync(reader);
  expect(statSync(pipe).isFIFO()).toBe(true);
});

test("a name can have the greatest length that the file system allows", async () => {
  const name = "x".repeat(255);

  await write([name], "", "all");

  expect(files()).toEqual([`all/${name}`]);
});

test("the next copy removes what an interrupted one has left", async () => {
  const interrupted = await startCopy();

  await write(["x"], "x", "x");

  expect(files()).toEqual(["x"]);
  await interrupted.finish().catch(() => undefined);
});

test("a copy does not publish or remove the incomplete file of another", async () => {
  const first = await startCopy();
  const second = await startCopy();

  await expect(first.finish()).rejects.toThrow("another copy");
  expect(files()).toEqual(["x.nl-part"]);
  await second.finish();
  expect(readFileSync(join(directory, "x"), "utf8")).toBe("abcd");
});

/** Writes the first half of the file x. */
async function startCopy(): Promise<{ finish(): Promise<number> }> {
  const [started, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  async function* halves() {
    for await (const chunk of chunks(["x"])) {
      yield chunk;
      started.resolve();
      await resumed.promise;
    }
  }
  const world = { out: () => {}, err: () => {} };
  const copy = writeArtifacts(halves(), { path: "x", target: directory, world });
  await started.promise;
  return {
    finish() {
      resumed.resolve();
      return copy;
    },
  };
}
