import { expect, test } from "bun:test";
import { ok } from "../../engine/lib/result.ts";
import { WaitElementsResponse } from "../../proto/gen/nl/v1/calls.ts";
import { OutputChunk } from "../../proto/gen/nl/v1/jobs.ts";
import type { World } from "../cli/world.ts";
import { followArray } from "./follow-array.ts";

/** Follows a finished array whose elements wrote these chunks. */
async function follow(outputs: readonly (readonly Partial<OutputChunk>[])[], isTagged = false) {
  const seen = { out: "", err: "", reads: 0, open: 0, openMax: 0 };
  const elements = outputs.map((chunks, index) => ({
    job: { id: `${index}`, state: "completed", arrayIndex: index, arrayItem: `item${index}` },
    hasOutput: chunks.length > 0,
  }));
  const array = { id: "array", state: "completed" };
  const write = async (bytes: Uint8Array) => {
    seen.out += Buffer.from(bytes).toString();
  };
  const world = {
    target: () => ({ write }),
    err: (text: string) => {
      seen.err += text;
    },
    interrupted: new AbortController().signal,
  } as unknown as World;
  const client: Parameters<typeof followArray>[0]["client"] = {
    cancelJob: () => Promise.reject(new Error("not cancelled")),
    waitElements: async () => ok(WaitElementsResponse.fromPartial({ array, elements, done: true })),
    async *readOutput({ jobId }) {
      seen.reads += 1;
      seen.openMax = Math.max(seen.openMax, ++seen.open);
      for (const chunk of outputs[Number(jobId)] ?? []) yield ok(OutputChunk.fromPartial(chunk));
      seen.open -= 1;
    },
  };
  await followArray({ client, world, jobId: "array", inOrder: false, isTagged, cancels: false });
  return seen;
}

const chunks = (...texts: string[]) => texts.map((text) => ({ data: Buffer.from(text) }));

test("reads only elements that wrote, a few at a time, and keeps each one's output together", async () => {
  const outputs = Array.from({ length: 200 }, (_, i) => (i % 2 === 0 ? [] : chunks("(", ")")));

  expect(await follow(outputs)).toMatchObject({ out: "()".repeat(100), reads: 100, openMax: 16 });
});

test("tags each line once, whatever the chunks, and ends an unfinished line", async () => {
  const { out } = await follow([chunks("a", "b\nc"), chunks("d\n")], true);

  expect(out).toBe("item0\tab\nitem0\tc\nitem1\td\n");
});

test("missing output is an error, although every element completed", async () => {
  await expect(follow([[{ skippedBytes: 5 }]])).rejects.toThrow("the output is incomplete");
});
