import { expect, test } from "bun:test";
import { WaitElementsResponse } from "../../../proto/gen/nl/v1/calls.ts";
import { packOutput } from "../../blobs/formats/output-pack.ts";
import { ok } from "../../lib/result.ts";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { failWith } from "../../model/error-code.ts";
import type { BlobLink } from "../../platform/blob-store.ts";
import type { OutputChunk } from "../../platform/output-reader.ts";
import { blobId, StoredData } from "../../state/testing/stored-data.ts";
import { job, node } from "../../state/testing/test-cluster.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { noData } from "../testing/no-data.ts";
import { withSmallOutputs } from "./small-outputs.ts";

const ARRAY = 1_000;

async function* written(text: string): AsyncGenerator<OutputChunk> {
  const head = { stream: "stdout", offset: 0, skippedBytes: 0, skippedCause: "" } as const;
  yield { ...head, data: Buffer.from(text), complete: true };
}

/** Server n3, after alice's jobs have written these texts on n1. */
async function server(texts: readonly string[]) {
  const cluster = new StoredData();
  cluster.submitAs("alice", ARRAY);
  const packs = new Map<BlobId, Buffer>();
  for (const [at, text] of texts.entries()) {
    packs.set(blobId(at), Buffer.concat(await Array.fromAsync(packOutput("", written(text)))));
    cluster.submitAs("alice", at);
    cluster.assign(at);
    cluster.report(at, { phase: "running", startedAt: cluster.now });
    cluster.finish(at, 0);
  }
  const recent = new Map([...packs.values()].map((pack, at) => [cluster.newest(at).id, pack]));
  const record = (positions = [...texts.keys()]): void => {
    const sealed = [...packs]
      .map(([id, { length: sizeBytes }], at) => ({
        attemptId: cluster.newest(at).id,
        blobs: [{ id, sizeBytes, content: "output" } as const],
      }))
      .filter((_, at) => positions.includes(at));
    cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
  };
  const seen = { calls: 0, badCopies: [] as BlobId[] };
  const link: BlobLink = {
    async read(_source, { ranges, recentOutputs = [] }) {
      seen.calls += 1;
      const slice = (data?: Buffer) => (data ? { sizeBytes: data.length, data } : null);
      const stored = ranges.map(({ id }) => packs.get(id));
      return ok([...stored, ...recentOutputs.map((id) => recent.get(id))].map(slice));
    },
  };
  const hooks = { timeOut: (): void => {} };
  const after = (_millis: number, callback: () => void) => {
    hooks.timeOut = callback;
    return () => {};
  };
  const onBadCopy = (id: BlobId): void => void seen.badCopies.push(id);
  const context = {
    nodeId: node(3),
    replica: { view: cluster.state },
    platform: { clock: { now: () => 0 }, timers: { after } },
    data: { ...noData(), nodeId: node(3), link, onBadCopy },
  } as unknown as ApiContext;
  const read = async (name = "alice", role = "submitter") => {
    const caller = { principal: { kind: "user", name, role } } as Caller;
    const elements = texts.map((_, at) => ({ job: { id: job(at) }, hasOutput: true }));
    const response = WaitElementsResponse.fromPartial({ array: { id: job(ARRAY) }, elements });
    const added = await withSmallOutputs(context, caller, response);
    return added.map(({ output }) => output?.chunks.map(({ data }) => `${data}`).join(""));
  };
  return { cluster, packs, recent, link, hooks, seen, record, read };
}

const numbers = (count: number): string[] => Array.from({ length: count }, (_, at) => `${at}`);

test("many outputs take few calls to their holder", async () => {
  const { record, read, seen } = await server(numbers(300));
  record();

  expect(await read()).toEqual(numbers(300));
  expect(seen).toMatchObject({ calls: 2 });
});

test.each([
  ["bob", "submitter", undefined],
  ["alice", "viewer", undefined],
  ["bob", "admin", "secret"],
])("%s, as %s, gets only the output that ReadOutput would return", async (name, role, expected) => {
  const { record, read } = await server(["secret"]);
  record();

  expect(await read(name, role)).toEqual([expected]);
});

test("a damaged or missing copy is reported and left out", async () => {
  const { packs, record, read, seen } = await server(["damaged", "missing", "intact"]);
  record();
  const damaged = packs.get(blobId(0));
  damaged?.write("D", damaged.indexOf("damaged"));
  packs.delete(blobId(1));

  expect(await read()).toEqual([undefined, undefined, "intact"]);
  expect(seen.badCopies).toEqual([blobId(0), blobId(1)]);
});

test("a holder that fails or stays silent is not blamed, and holds up nothing", async () => {
  const { link, hooks, record, read, seen } = await server(["a"]);
  record();

  link.read = async () => failWith("overloaded", "slow");
  expect(await read()).toEqual([undefined]);
  link.read = () => new Promise(() => setImmediate(() => hooks.timeOut()));
  expect(await read()).toEqual([undefined]);
  expect(seen.badCopies).toEqual([]);
});

test("a large output is left out, and so is what exceeds the limit of a response", async () => {
  const { record, read } = await server(
    [70_000, ...Array(20).fill(60_000)].map((n) => "x".repeat(n)),
  );
  record();

  const included = (await read()).map((text) => (text === undefined ? "-" : "+")).join("");

  expect(included).toBe(`-${"+".repeat(17)}---`);
});

test("outputs that are not recorded yet are read from their node, in the same call", async () => {
  const { recent, record, read, seen, cluster } = await server(numbers(5));
  record([1, 3]);
  recent.delete(cluster.newest(2).id);

  expect(await read()).toEqual(["0", "1", undefined, "3", "4"]);
  expect(seen).toEqual({ calls: 1, badCopies: [] });
});

test("a node of an older version returns only recorded outputs", async () => {
  const { link, record, read, seen } = await server(numbers(3));
  record([1]);
  const current = link.read;
  link.read = (source, request) => current(source, { ...request, recentOutputs: [] });

  expect(await read()).toEqual([undefined, "1", undefined]);
  expect(seen.badCopies).toEqual([]);
});
