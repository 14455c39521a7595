import { expect, test } from "bun:test";
import { ok } from "../../engine/lib/result.ts";
import { WaitElementsResponse } from "../../proto/gen/nl/v1/calls.ts";
import { Job, OutputChunk } from "../../proto/gen/nl/v1/jobs.ts";
import { LiveLines } from "./live-lines.ts";

type Client = ConstructorParameters<typeof LiveLines>[0]["client"];

const CHUNKS = [
  { attempt: 1, offset: 0, stream: 1, text: "a\nb" },
  { attempt: 2, offset: 0, stream: 1, text: "c" },
  { attempt: 2, offset: 1, stream: 2, text: "error\n" },
  { attempt: 2, offset: 7, stream: 1, text: "d\ne" },
  { attempt: 2, offset: 10, stream: 1, text: "f\n" },
].map(({ text, ...rest }) => OutputChunk.fromPartial({ ...rest, data: Buffer.from(text) }));

test("prints whole lines of each attempt as they come, and leaves exactly the rest", async () => {
  const job = Job.fromPartial({ id: "element", arrayIndex: 7 });
  const finished = Promise.withResolvers<void>();
  const requested: string[] = [];
  const client = {
    getJob: async (reference: string) => {
      requested.push(reference);
      return ok({ job });
    },
    waitElements: async () => {
      await finished.promise;
      return ok(
        WaitElementsResponse.fromPartial({
          elements: [{ job, output: { chunks: CHUNKS } }],
          done: true,
        }),
      );
    },
    async *readOutput({ attempt = 0, offset = 0 }) {
      const rest = CHUNKS.filter((one) => one.attempt === attempt && one.offset >= offset);
      yield* (attempt === 0 ? CHUNKS.slice(0, -1) : rest).map(ok);
      finished.resolve();
    },
  } as unknown as Client;
  const printed: string[] = [];
  const print = async (_: Job, { data }: OutputChunk) => void printed.push(`${data}`);
  const { signal } = new AbortController();
  using live = new LiveLines({ client, only: [7], print });

  const response = await live.waitElements(
    { jobId: "array", next: 0, open: [], inOrder: true },
    signal,
  );
  const rest = await Array.fromAsync(live.readOutput({ jobId: "element" }, signal));

  expect(response.ok && response.value.elements[0]?.output).toBeUndefined();
  expect(requested).toEqual(["array/7"]);
  expect(printed).toEqual(["a\n", "b", "error\n", "cd\n"]);
  expect(rest.map((chunk) => chunk.ok && `${chunk.value.data}`).join("")).toBe("ef\n");
});
