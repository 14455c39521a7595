import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { BlobInventory } from "../../blobs/blob-inventory.ts";
import { packedFiles, packFiles } from "../../blobs/formats/files-pack.ts";
import { writePack } from "../../blobs/formats/pack.ts";
import type { Staged } from "../../blobs/input-stager.ts";
import { openPack } from "../../blobs/open-pack.ts";
import { err, ok } from "../../lib/result.ts";
import { type BlobId, uploadBlob } from "../../model/blobs/blob-id.ts";
import { nlError } from "../../model/error-code.ts";
import { blobPath } from "../../model/node/host-directories.ts";
import type { KeptBlobs } from "../../platform/blob-store.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { node, TestCluster } from "../../state/testing/test-cluster.ts";
import { openBlobFiles } from "../../storage/testing/open-blob-files.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { specOf } from "../testing/live-cluster.ts";
import { noData } from "../testing/no-data.ts";
import { LegacyImports } from "./legacy-imports.ts";
import { OlderWorkers } from "./older-workers.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-earlier-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const fileOf = (path: string, text: string) => {
  return { path, sizeBytes: text.length, executable: false, offset: 0, data: Buffer.from(text) };
};

/** Server n1, while job 1 runs on n2. */
function server() {
  const cluster = new TestCluster({ nodes: 2 });
  cluster.start(1, { artifacts: ["*"] }, 2);
  const bytes = openBlobFiles(directory);
  const removed: BlobId[] = [];
  const store = { remove: (id: BlobId) => removed.push(id) > 0 } as unknown as KeptBlobs;
  const inventory = new BlobInventory(store, () => {});
  const stagings: ((staged: Staged) => void)[] = [];
  const timers: (() => void)[] = [];
  const after = (_: number, callback: () => void) => {
    timers.push(callback);
    return () => {};
  };
  const stager = { stage: (_: TaskRequest, done: (staged: Staged) => void) => stagings.push(done) };
  const context = {
    nodeId: node(1),
    replica: {
      view: cluster.state,
      readBarrier: (done: (failed: unknown) => void) => done(err("no-leader")),
    },
    platform: { timers: { after }, clock: { monotonicMillis: () => 0 } },
    stopping: new AbortController().signal,
    data: { ...noData(), bytes, keeper: { inventory }, stager },
  } as unknown as ApiContext;
  const isPinned = (id: BlobId): boolean => {
    inventory.remove(id);
    return removed.pop() !== id;
  };
  const attempt = () => cluster.newest(1);
  return { cluster, context, bytes, inventory, stagings, timers, isPinned, attempt };
}

/** Both classes are polled: by heartbeats, and by requests for a manifest. */
async function polled<T>(read: () => T): Promise<NonNullable<T>> {
  for (;;) {
    const answer = read();
    if (answer) return answer;
    await Bun.sleep(1);
  }
}

describe("the inputs for a worker node of an earlier version", () => {
  async function staging() {
    const made = server();
    const { context, bytes, stagings, attempt } = made;
    const tar = await new Bun.Archive({ "run.sh": "echo" }).bytes();
    const upload = await bytes.write(new Blob([gzipSync(tar)]).stream(), "tar");
    const files = await bytes.write(
      packFiles("a.1", [fileOf("o/a", "1"), fileOf("b", "")]),
      "pack",
    );
    const index = { upload: upload.id, parts: [{ directory: "build", files: files.id }] };
    const inputs = await bytes.write(
      writePack([], () => index),
      "pack",
    );
    const request = { attemptId: attempt().id, spec: specOf("true") } as TaskRequest;
    const workers = new OlderWorkers();
    const call = () => workers.requestFor(context, request);
    const ready = (release = () => {}) =>
      stagings[0]?.({ kind: "ready", request: { ...request, inputs: inputs.id }, release });
    return { ...made, workers, request: call, ready };
  }

  test("are one archive of the upload and the artifacts, kept until the attempt finishes", async () => {
    const { cluster, context, workers, request: call, ready, stagings, isPinned } = await staging();
    expect([call(), call(), stagings.length]).toEqual([null, null, 1]);

    ready();
    const id = uploadBlob((await polled(call)).spec.upload);

    const files = await new Bun.Archive(readFileSync(blobPath(directory, id))).files();
    const texts = await Promise.all(
      [...files].map(async ([name, file]) => [name, await file.text()]),
    );
    expect(Object.fromEntries(texts)).toEqual({
      "build/o/a": "1",
      "build/b": "",
      "run.sh": "echo",
    });
    workers.prune(context);
    expect(isPinned(id)).toBe(true);
    cluster.finish(1, 0);
    workers.prune(context);
    expect(isPinned(id)).toBe(false);
  });

  test("are not kept if the attempt finished while they were written", async () => {
    const {
      cluster,
      context,
      workers,
      request: call,
      ready,
      inventory,
      isPinned,
    } = await staging();
    const written: BlobId[] = [];
    inventory.checkLater = (ids) => void written.push(...ids);
    call();

    ready();
    cluster.finish(1, 0);
    workers.prune(context);

    expect(isPinned(await polled(() => written[0] ?? null))).toBe(false);
  });

  test("are staged again after an outage, and fail the attempt if they are lost", async () => {
    const { request: call, stagings } = await staging();
    call();

    stagings[0]?.({ kind: "unavailable", detail: "n3 is down" });
    const again = await polled(() => (call() === null ? (stagings[1] ?? null) : null));
    again({ kind: "missing", detail: "it is lost" });

    expect(call()?.missing).toBe("it is lost");
  });
});

describe("files that an earlier version left", () => {
  function importing() {
    const made = server();
    const { cluster, context, attempt } = made;
    cluster.finish(1, 0);
    const n2 = { isUp: true, reads: 0 };
    async function* readArtifacts() {
      n2.reads += 1;
      yield n2.isUp ? ok(fileOf("a", "1")) : err(nlError("unreachable", "n2 is down"));
    }
    const tasks = { readArtifacts: () => expect.unreachable("n1 has no copy") };
    Object.assign(context, { outputLink: { readArtifacts }, tasks });
    const imports = new LegacyImports();
    const find = () => {
      const found = imports.find(context, attempt(), "build");
      return found !== null && "status" in found && found.status === "pending" ? null : found;
    };
    return { ...made, n2, find };
  }

  test("are read from their node once, and kept on this server for a while", async () => {
    const { context, n2, find, timers, isPinned } = importing();

    const found = await polled(find);

    if ("status" in found) throw new Error(found.detail);
    expect(await packedFiles(openPack(context.data, found))).toMatchObject([{ path: "a" }]);
    expect([n2.reads, isPinned(found.id)]).toEqual([1, true]);
    timers.pop()?.();
    expect(isPinned(found.id)).toBe(false);
  });

  test("are unavailable while their node is down, and read when it is back", async () => {
    const { n2, find, timers } = importing();
    n2.isUp = false;

    expect(await polled(find)).toMatchObject({ status: "unavailable" });
    n2.isUp = true;
    timers.pop()?.();

    expect(await polled(find)).toMatchObject({ sources: [{ nodeId: "n1" }] });
  });
});
