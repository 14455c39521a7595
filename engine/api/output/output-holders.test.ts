import { expect, test } from "bun:test";
import { packFiles } from "../../blobs/formats/files-pack.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { type ErrorCode, type NlError, nlError } from "../../model/error-code.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import type { BlobLink } from "../../platform/blob-store.ts";
import { blobId, StoredData } from "../../state/testing/stored-data.ts";
import { node } from "../../state/testing/test-cluster.ts";
import { readBlobs } from "../blobs/read-blobs.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { noData } from "../testing/no-data.ts";
import { artifactsOf } from "./read-artifacts.ts";

const chunkOf = (path: string, text: string, offset = 0): ArtifactChunk => ({
  path,
  sizeBytes: 4,
  executable: false,
  offset,
  data: Buffer.from(text),
});

const FILES = [chunkOf("a", "1234"), chunkOf("b", "5678"), chunkOf("c", "90ab")];
const PACK = Buffer.concat(await Array.fromAsync(packFiles("job", FILES)));

type Reply = ErrorCode | "missing";
type Live = readonly (ArtifactChunk | ErrorCode)[];

/** Server n3, whose state advances by `onBarrier`. The job ran on n1. Holders reply in turn. */
function reader(replies: Record<string, Reply[]>, live: Live[] = []) {
  const cluster = new StoredData();
  const hooks = { onBarrier: (): void => {} };
  const tries: string[] = [];
  const link: BlobLink = {
    async read({ nodeId }, { ranges, hasAlternative }) {
      tries.push(hasAlternative ? `${nodeId} briefly` : nodeId);
      const reply = replies[nodeId]?.shift();
      if (reply === "missing") return ok([null]);
      if (reply !== undefined) return err(nlError(reply, `${nodeId} is ${reply}`));
      const slice = (offset: number, length: number) => PACK.subarray(offset, offset + length);
      return ok(
        ranges.map((one) => ({ sizeBytes: PACK.length, data: slice(one.offset, one.length) })),
      );
    },
  };
  async function* readArtifacts({ source }: { readonly source: { readonly nodeId: string } }) {
    const items = (source.nodeId === node(1) && live.shift()) || ["not_found" as const];
    for (const item of items) yield typeof item === "string" ? err(nlError(item, item)) : ok(item);
  }
  const readBarrier = (done: (result: Result<void, never>) => void): void => {
    hooks.onBarrier();
    done(ok(undefined));
  };
  const context = {
    nodeId: node(3),
    replica: { view: cluster.state, readBarrier, time: () => 0 },
    digests: { confirm: () => {} },
    platform: {
      clock: { monotonicMillis: () => 0 },
      timers: { after: (_: number, callback: () => void) => callback() },
    },
    stopping: new AbortController().signal,
    data: { ...noData(), nodeId: node(3), link },
    outputLink: { readArtifacts },
    tasks: { readArtifacts: () => expect.unreachable("n3 has no copy") },
  } as unknown as ApiContext;
  const read = async (): Promise<string> => {
    const wanted = { path: "", list: false, signal: context.stopping };
    return (await Array.fromAsync(artifactsOf(context, cluster.newest(1), wanted)))
      .map(text)
      .join("");
  };
  return { cluster, context, hooks, tries, read };
}

const text = (chunk: Result<ArtifactChunk, NlError>): string =>
  chunk.ok ? Buffer.from(chunk.value.data).toString() : `<${chunk.error.code}>`;

function finishUnsealed(cluster: StoredData): void {
  cluster.submitAs("alice", 1, { artifacts: ["*"] });
  cluster.assign(1);
  cluster.finish(1, 0);
}

test.each([
  ["is read once it responds", Array(5).fill("overloaded"), "1234567890ab"],
  ["is never called unreachable", Array(100).fill("overloaded"), "<overloaded>"],
  ["is given up when it turns out to be down", ["overloaded", "unreachable"], "<unreachable>"],
] as [string, Reply[], string][])("a slow holder %s", async (_, n1, expected) => {
  const { cluster, read } = reader({ n1 });
  cluster.store(1, PACK.length);

  expect(await read()).toBe(expected);
});

test("slow holders take turns, and only the last one gets the full time", async () => {
  const { cluster, tries, read } = reader({ n1: ["overloaded"], n2: ["overloaded"] });
  cluster.store(1, PACK.length, { copies: [node(2)] });

  expect(await read()).toBe("1234567890ab");
  expect(tries.slice(0, 3)).toEqual(["n1 briefly", "n2", "n1 briefly"]);
});

test("data that has moved to another holder is read there", async () => {
  const { cluster, hooks, read } = reader({ n1: ["missing"] });
  cluster.store(1, PACK.length);
  hooks.onBarrier = () =>
    cluster.run({ kind: "record-blobs", ...noChanges(node(2)), added: [blobId(1)] });

  expect(await read()).toBe("1234567890ab");
});

test("a broken stream from a task host resumes at the same byte", async () => {
  const { cluster, read } = reader({}, [[chunkOf("a", "12"), "overloaded"], FILES]);
  finishUnsealed(cluster);

  expect(await read()).toBe("1234567890ab");
});

test("files that leave the task host before this server knows it are read from the store", async () => {
  const begun = [chunkOf("a", "1234"), chunkOf("b", "5"), "overloaded"] as const;
  const { cluster, hooks, read } = reader({}, [begun, ["not_found"]]);
  finishUnsealed(cluster);
  const blobs = [{ id: blobId(1), sizeBytes: PACK.length, content: "files" }] as const;
  const sealed = [{ attemptId: cluster.newest(1).id, blobs }];
  hooks.onBarrier = () => cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });

  expect(await read()).toBe("1234567890ab");
});

test("a relay reports a holder's silence, and not that the data is missing", async () => {
  const { cluster, context } = reader({ n1: ["overloaded"] });
  cluster.store(1, PACK.length);
  const caller = { principal: { kind: "node", nodeId: node(2) } } as Caller;
  const ranges = [{ id: blobId(1), offset: 0, length: 1 }];

  const read = await readBlobs(context, caller, {
    ranges,
    recentOutputs: [],
    attemptId: "",
    mayRelay: true,
    reader: "",
  });

  expect(read).toMatchObject({ ok: false, error: { code: "overloaded" } });
});
