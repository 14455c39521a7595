import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { assembleInputs } from "../../blobs/assemble-inputs.ts";
import { packFiles } from "../../blobs/formats/files-pack.ts";
import type { Input } from "../../model/blobs/manifest.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import type { BlobFiles } from "../../storage/job-data/blob-files.ts";
import { openBlobFiles } from "../../storage/testing/open-blob-files.ts";
import { unpackInputs } from "./unpack-inputs.ts";

let root = "";
let bytes: BlobFiles;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-inputs-"));
  bytes = openBlobFiles(root);
});
afterEach(() => {
  bytes.stop();
  rmSync(root, { recursive: true, force: true });
});

/** A dependency named build. Each of its files contains its state. */
async function dependency(state: "completed" | "failed", ...paths: string[]): Promise<Input> {
  const data = Buffer.from(state);
  const head = { sizeBytes: data.length, executable: false, offset: 0, data };
  const chunks = paths.map((path) => ({ ...head, path }));
  const files = { ...(await bytes.write(packFiles("a.1", chunks), "pack", "now")), sources: [] };
  const isCompleted = state === "completed";
  const parts = [{ directory: "build", files, isCompleted, result: "" }];
  return { directory: "build", parts, isList: false, isRequired: false, isOptional: !isCompleted };
}

async function unpack(...inputs: Input[]) {
  const assembly = { bytes, open: () => expect.unreachable(), spec: specWith({}) };
  const assembled = await assembleInputs(assembly, { upload: null, inputs, isLastTry: false });
  const unpacking = {
    hostDirectory: join(root, "host"),
    directory: join(root, "task"),
    hash: "",
    user: { uid: 1234, gid: 1234 },
    hasFreeSpace: () => true,
    signal: new AbortController().signal,
  };
  return unpackInputs(unpacking, assembled.inputs ?? expect.unreachable());
}

const read = (path: string): string => readFileSync(join(root, "task/upload/build", path), "utf8");

test("the files of a failed job are left out where their path is taken", async () => {
  const failed = await dependency("failed", "a", "b/c", "d");

  const unpacked = await unpack(failed, await dependency("completed", "a", "b"));

  expect(unpacked.ok).toBe(true);
  expect(["a", "b", "d"].map(read)).toEqual(["completed", "completed", "failed"]);
});

test("files that are stored in a bundle are unpacked", async () => {
  await bytes.write(Readable.from([Buffer.alloc(300_000)]), "pack");
  const input = await dependency("completed", "a");
  expect(readdirSync(join(root, "store/bundles"))).toHaveLength(1);

  await unpack(input);

  expect(read("a")).toBe("completed");
});

test("a path that two completed jobs have is an error", async () => {
  const input = await dependency("completed", "a");

  expect(await unpack(input, input)).toMatchObject({ error: expect.stringContaining("build/a") });
});
