import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { err, ok } from "../lib/result.ts";
import type { BlobId, Holder } from "../model/blobs/blob-id.ts";
import type { BlobLocation, Input } from "../model/blobs/manifest.ts";
import { nlError } from "../model/error-code.ts";
import type { NodeId } from "../model/ids.ts";
import { SPEC_DEFAULTS } from "../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { blobPath } from "../model/node/host-directories.ts";
import { NULL_TASK_HOST } from "../node/null-task-host.ts";
import type { ArtifactReader } from "../platform/artifact-reader.ts";
import type { BlobLink, BlobStore } from "../platform/blob-store.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import type { BlobFiles } from "../storage/job-data/blob-files.ts";
import { openBlobFiles } from "../storage/testing/open-blob-files.ts";
import { storedPacks } from "../storage/testing/stored-packs.ts";
import { artifactSizes, readArtifacts } from "../task-host/artifacts/read-artifacts.ts";
import { BlobFetcher, type Failures } from "./blob-fetcher.ts";
import { CopyChecker } from "./copy-checker.ts";
import { packedFiles, packFiles } from "./formats/files-pack.ts";
import { NodeBlobStore } from "./node-blob-store.ts";
import { openPack } from "./open-pack.ts";
import { BLOB_DEFAULTS } from "./settings.ts";

let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-blobs-"));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const filesOn = (node: string): BlobFiles => openBlobFiles(join(root, node));

const ignore = (): void => {};
const INTACT = ok({ damaged: [], unreadable: [] });

/** Node n1. It reaches the files of the other nodes, except those of `down`. */
function node() {
  const link: BlobLink = {
    read: async ({ nodeId }, { ranges }) =>
      nodeId === "down"
        ? err(nlError("unreachable", "node down is unreachable"))
        : ok(await Promise.all(ranges.map((range) => filesOn(nodeId).read(range)))),
  };
  const [nodeId, bytes] = ["n1" as NodeId, filesOn("n1")];
  const others = { tasks: NULL_TASK_HOST, discard: bytes.discard.bind(bytes) };
  const onBadCopy = (id: BlobId, holder: Holder) => checker.suspect(id, holder);
  const access = { nodeId, bytes, link, onBadCopy };
  const store = new NodeBlobStore({ ...access, ...others });
  const dropped: BlobId[] = [];
  const onDropped = (id: BlobId) => void dropped.push(id);
  const checker: CopyChecker = new CopyChecker({
    holder: nodeId,
    store,
    timers: { after: () => ignore, soon: ignore },
    logger: { log: ignore },
    settings: BLOB_DEFAULTS,
    onDropped,
    onReadable: ignore,
    onReport: ignore,
  });
  const fetching = { holder: nodeId, store, checker, relays: () => [], onMissing: ignore };
  const fetcher = new BlobFetcher({ ...fetching, onProgress: () => {} });
  const suspected = () => checker.takeReport()[0].suspects.map(({ holder }): string => holder);
  const fetch = (blob: BlobLocation) =>
    new Promise<Failures>((done) => fetcher.fetch([blob], "", done));
  return { access, store, checker, fetch, dropped, suspected };
}

/** Stores one file on each of the nodes. */
async function stored(nodes: readonly string[], path: string, text: string): Promise<BlobLocation> {
  const data = Buffer.from(text);
  const file = { path, sizeBytes: data.length, executable: false, offset: 0, data };
  const write = (one: string) => filesOn(one).write(packFiles("a.1", [file]), "pack");
  const [blob] = await Promise.all(nodes.map(write));
  if (blob === undefined) throw new Error("at least one node");
  return { ...blob, sources: nodes.map((one) => ({ nodeId: one as NodeId, address: "" })) };
}

const damage = (on: string, { id, sizeBytes }: BlobLocation): void =>
  writeFileSync(blobPath(join(root, on), id), Buffer.alloc(sizeBytes, 1));

test("a blob is fetched past a holder that is down and one whose copy is damaged", async () => {
  const blob = await stored(["down", "n2", "n3"], "f", "x".repeat(3_000_000));
  damage("n2", blob);
  const { store, fetch, suspected } = node();

  expect((await fetch(blob)).size).toBe(0);
  expect(suspected()).toEqual(["n2"]);
  expect(await new Promise((done) => store.verify([blob.id], done))).toEqual(INTACT);
});

test("a blob that no holder delivers intact is not stored", async () => {
  const blob = await stored(["n2"], "f", "data");
  damage("n2", blob);
  const { store, fetch } = node();

  expect([...(await fetch(blob)).values()]).toEqual(["from n2: the data does not match its hash"]);
  expect(store.sizeOf(blob.id)).toBeNull();
});

test("a damaged local copy is reported and replaced before each use", async () => {
  const blob = await stored(["n1", "n2"], "f", "data");
  const { store, fetch, dropped } = node();
  await fetch(blob);
  damage("n1", blob);

  expect((await fetch(blob)).size).toBe(0);
  expect(dropped).toEqual([blob.id]);
  expect(await new Promise((done) => store.verify([blob.id], done))).toEqual(INTACT);
});

test("a pack with one damaged block is reported, and stays readable until it is replaced", async () => {
  const blob = await stored(["n1", "n2"], "f", "x".repeat(200_000));
  writeFileSync(blobPath(join(root, "n1"), blob.id), "y", { flag: "r+" });
  const { access, checker, fetch, dropped } = node();
  const local = { ...blob, sources: [] };

  expect((await fetch(local)).size).toBe(1);
  expect([checker.takeReport()[0].damaged, dropped]).toEqual([[blob.id], []]);
  expect(`${await openPack(access, local).read(100_000, 3)}`).toBe("xxx");
  expect((await fetch(blob)).size).toBe(0);
  expect(checker.takeReport()[0].damaged).toEqual([]);
});

test("a reader reports the damaged and missing copies that it passes, but not a holder that is down", async () => {
  const blob = await stored(["down", "n2", "n3", "n4"], "f", "data");
  damage("n2", blob);
  filesOn("n3").discard(blob.id);
  const { access, suspected } = node();

  const files = await packedFiles(openPack(access, blob));

  expect(files).toMatchObject([{ path: "f" }]);
  expect(suspected()).toEqual(["n2", "n3"]);
});

test("a copy that the receiver cannot write casts no suspicion on its source", async () => {
  const blob = await stored(["n2"], "f", "data");
  const { access, fetch, suspected } = node();
  spyOn(access.bytes, "write").mockRejectedValue(new Error("no space left on device"));

  expect((await fetch(blob)).size).toBe(1);
  expect(suspected()).toEqual([]);
});

test("the only copy outlasts a read error, and is used again afterwards", async () => {
  const blob = await stored(["n1"], "f", "data");
  const { access, fetch, dropped } = node();
  spyOn(access.bytes, "read").mockRejectedValueOnce(new Error("too many open files"));

  const failures = [(await fetch(blob)).size, (await fetch(blob)).size];

  expect(failures).toEqual([1, 0]);
  expect(dropped).toEqual([]);
});

test("a copy that is read wrongly once is kept", async () => {
  const blob = await stored(["n1"], "f", "data");
  const { access, fetch } = node();
  const wrong = { sizeBytes: blob.sizeBytes, data: Buffer.alloc(blob.sizeBytes) };
  spyOn(access.bytes, "read").mockResolvedValueOnce(wrong);

  expect((await fetch(blob)).size).toBe(0);
});

test("an unreadable input is replaced from another holder", async () => {
  const blob = await stored(["n1", "n2"], "f", "data");
  const { access, store, fetch } = node();
  spyOn(access.bytes, "read").mockRejectedValue(new Error("input/output error"));

  expect((await fetch(blob)).size).toBe(0);
  expect(store.sizeOf(blob.id)).toBe(blob.sizeBytes);
});

async function dependency(directory: string, text: string, path = "r.json"): Promise<Input> {
  const files = await stored(["n1"], path, text);
  const parts = [{ directory, files, isCompleted: true, result: "r.json" }];
  return { directory, parts, isList: false, isRequired: true, isOptional: false };
}

function assemble(inputs: readonly Input[], script = "true") {
  const spec = { ...SPEC_DEFAULTS, command: ["sh", "-c", script], env: {} } as unknown as JobSpec;
  const manifest = { upload: null, inputs, isLastTry: false };
  return new Promise<Parameters<Parameters<BlobStore["assemble"]>[2]>[0]>((done) =>
    node().store.assemble(manifest, spec, done),
  );
}

test("a result reaches its variable byte for byte", async () => {
  const text = '{"id": 1234567890123456789, "big":1e999,"v":3.10, "s":"\\u00e9"}';

  const assembled = await assemble([await dependency("make", `${text}\n`)]);

  expect(assembled).toMatchObject({ value: { env: { NL_RESULT_MAKE: text } } });
});

const LARGE = JSON.stringify("x".repeat(70_000));

test.each([
  ["is not valid JSON", async () => [await dependency("make", "seven")]],
  [
    "completed without writing its result file",
    async () => [await dependency("make", "7", "other")],
  ],
  ["exceeds 64 KiB, the limit of NL_RESULT_MAKE", async () => [await dependency("make", LARGE)]],
  [
    "would both be NL_RESULT_A_B",
    async () => [await dependency("a-b", "1"), await dependency("a_b", "2")],
  ],
])("a step does not start: %s", async (cause, inputs) => {
  const assembled = await assemble(await inputs(), 'echo "$NL_RESULT_MAKE"');

  expect(assembled).toEqual(err({ detail: expect.stringContaining(cause), isPermanent: true }));
});

const optional = (input: Input): Input => ({ ...input, isRequired: false, isOptional: true });

test.each(["", "[1, 2", LARGE])(
  "an unusable result of a failed job is left out: %#",
  async (text) => {
    const inputs = [await dependency("make", text), await dependency("good", "7")].map(optional);

    const assembled = await assemble(inputs, 'echo "$NL_RESULT_MAKE"');

    expect(assembled.ok && assembled.value.env).toEqual({ NL_RESULT_GOOD: "7" });
  },
);

test("an unusable result in a failed array is null, and the others are passed", async () => {
  const [bad, good] = [await dependency("a/0", "{"), await dependency("a/1", "7")];
  const parts = [...bad.parts, ...good.parts];

  const assembled = await assemble([optional({ ...bad, directory: "a", parts, isList: true })]);

  expect(assembled.ok && assembled.value.env).toEqual({ NL_RESULT_A: "[null,7]" });
});

test("the result of a failed job never takes the variable of a completed one", async () => {
  const inputs = [optional(await dependency("a-b", "1")), await dependency("a_b", "2")];

  const assembled = await assemble(inputs);

  expect(assembled.ok && assembled.value.env).toEqual({ NL_RESULT_A_B: "2" });
});

test("the results of failed jobs are left out where they would exceed the kernel's limit", async () => {
  const result = await dependency("make", JSON.stringify("x".repeat(65_000)));
  const inputs = Array.from({ length: 40 }, (_, at) =>
    optional({ ...result, directory: `d${at}` }),
  );

  const assembled = await assemble(inputs);

  expect(assembled.ok && Object.keys(assembled.value.env).length).toBe(30);
});

test("a step that reads a large result from its file starts", async () => {
  const assembled = await assemble([await dependency("make", LARGE)], "cat make/r.json");

  expect(assembled.ok && assembled.value.env).toEqual({});
});

test("the small output and artifacts of a task are sealed into a bundle", async () => {
  const { access } = node();
  await stored(["n1"], "filler", "x".repeat(300_000));
  const data = Buffer.from("small");
  const tasks: ArtifactReader = {
    ...NULL_TASK_HOST,
    artifactSizes: async () => [data.length],
    async *readArtifacts() {
      yield { path: "f", sizeBytes: data.length, executable: false, offset: 0, data };
    },
    async *readFinishedOutput() {
      const gap = { skippedBytes: 0, skippedCause: "" } as const;
      yield { ...gap, stream: "stdout", offset: 0, data, complete: true };
    },
  };
  await access.bytes.page("");
  const store = new NodeBlobStore({ ...access, tasks, discard: ignore });
  const task = { attemptId: "a.1", stdoutBytes: data.length, stderrBytes: 0 } as TaskStatus;

  const sealed = await new Promise((done) => store.seal(task, done));

  const bundled = storedPacks(join(root, "n1")).filter(({ path }) => path.endsWith(".bundle"));
  expect(bundled).toHaveLength(2);
  expect(sealed).toMatchObject(ok(bundled.map(({ id }) => ({ id }))));
});

test("only the personal worker that seals files can compute their hash", async () => {
  const tasks: ArtifactReader = {
    ...NULL_TASK_HOST,
    artifactSizes: async () => [0],
    async *readArtifacts() {
      yield { path: "done", sizeBytes: 0, executable: false, offset: 0, data: Buffer.alloc(0) };
    },
  };
  const task = { attemptId: "a.1", stdoutBytes: 0, stderrBytes: 0 } as TaskStatus;
  const options = { ...node().access, tasks, discard: ignore };
  const seal = (packKey: string): Promise<unknown> =>
    new Promise((done) => new NodeBlobStore({ ...options, packKey }).seal(task, done));

  const sealed = await seal("own");

  expect(await seal("own")).toEqual(sealed);
  expect(await seal("guess")).not.toEqual(sealed);
});

const INDEX = JSON.stringify([{ path: "f", file: "artifact-0", sizeBytes: 5, executable: false }]);

test.each([
  ["the index of the artifacts is missing", {}],
  ["the index of the artifacts is damaged", { "artifacts.json": "\0".repeat(INDEX.length) }],
  ["f is truncated", { "artifacts.json": INDEX, "artifact-0": "" }],
])("sealing reports the damage if %s", async (damage, files) => {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  const tasks: ArtifactReader = {
    ...NULL_TASK_HOST,
    artifactSizes: () => artifactSizes(root),
    readArtifacts: (request) => readArtifacts(root, request),
  };
  const store = new NodeBlobStore({ ...node().access, tasks, discard: ignore });
  const task = { attemptId: "a.1", stdoutBytes: 0, stderrBytes: 0, hasArtifacts: true };

  const sealed = await new Promise((done) => store.seal(task as TaskStatus, done));

  expect(sealed).toMatchObject(ok([{ content: "files", damage }]));
});

test.each([
  ["artifacts: cannot save them: ENOSPC", [{ content: "files", sizeBytes: 0 }]],
  ["", []],
])("a silent task without files, whose detail is %p, is sealed as %j", async (detail, blobs) => {
  const tasks: ArtifactReader = { ...NULL_TASK_HOST, artifactSizes: () => artifactSizes(root) };
  const store = new NodeBlobStore({ ...node().access, tasks, discard: ignore });
  const task = { attemptId: "a.1", stdoutBytes: 0, stderrBytes: 0, hasArtifacts: false, detail };

  const sealed = await new Promise((done) => store.seal(task as TaskStatus, done));

  expect(sealed).toMatchObject(ok(blobs));
});

test.each([
  ["the next holder", ["n2", "n3"], 1],
  ["a later fetch", ["n2"], 2],
])("an interrupted download is resumed by %s", async (_, holders, fetches) => {
  const blob = await stored(holders, "f", "x".repeat(3_000_000));
  const { access, store, fetch } = node();
  const offsets: number[] = [];
  const { read } = access.link;
  access.link.read = async (source, request) => {
    const isInterrupted = offsets.push(request.ranges[0]?.offset ?? -1) === 3;
    return isInterrupted ? err(nlError("unreachable", "interrupted")) : read(source, request);
  };

  for (let i = 0; i < fetches; i++) await fetch(blob);

  expect(store.sizeOf(blob.id)).toBe(blob.sizeBytes);
  expect(offsets.map((offset) => offset / 2 ** 20)).toEqual([0, 1, 2, 2]);
});
