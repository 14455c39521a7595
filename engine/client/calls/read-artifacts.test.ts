import { afterEach, expect, test } from "bun:test";
import type { ArtifactPiece } from "../../../proto/gen/nl/v1/jobs.ts";
import { nlError } from "../../model/error-code.ts";
import { FakeServers, statusOf } from "../testing/fake-server.ts";
import { jobId } from "../testing/submission.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

const chunkOf = (path: string, offset: number, text: string, attempt?: number): ArtifactPiece => ({
  path,
  offset,
  attempt,
  sizeBytes: 4,
  executable: false,
  data: Buffer.from(text),
});

/** Each try gets its chunks. All but the last then fail. */
async function read(...tries: readonly (readonly ArtifactPiece[])[]) {
  const requests: unknown[] = [];
  const { address } = await servers.start({
    readArtifacts: (call) => {
      for (const chunk of tries[requests.push(call.request) - 1] ?? []) call.write(chunk);
      if (requests.length === tries.length) call.end();
      else call.emit("error", statusOf(nlError("unreachable", "node w1 is unreachable")));
    },
  });
  return { requests, received: await receive(address) };
}

async function receive(address: string): Promise<readonly string[]> {
  const client = await servers.client([address]);
  const request = { jobId, attempt: 0, path: "", list: false };
  const chunks = await Array.fromAsync(client.readArtifacts(request, AbortSignal.timeout(50_000)));
  return chunks.map((one) =>
    one.ok ? `${one.value.path}@${one.value.offset} ${one.value.data}` : one.error.code,
  );
}

const BEGINNING = [chunkOf("a", 0, "aaaa", 2), chunkOf("b", 0, "12", 2)];
const WHOLE = ["a@0 aaaa", "b@0 12", "b@2 34", "c@0 cccc"];

test("an interrupted read resumes at the same byte of the same attempt", async () => {
  const rest = [chunkOf("b", 2, "34", 2), chunkOf("c", 0, "cccc", 2)];

  const { requests, received } = await read(BEGINNING, [], rest);

  expect(received).toEqual(WHOLE);
  expect(requests[2]).toMatchObject({ attempt: 2, resumeAt: { path: "b", offset: 2 } });
});

test("what an older node sends again is skipped", async () => {
  const all = [chunkOf("a", 0, "aaaa"), chunkOf("b", 0, "1234"), chunkOf("c", 0, "cccc")];

  expect((await read(BEGINNING, all)).received).toEqual(WHOLE);
});

test("a read of an unknown attempt is not resumed", async () => {
  const { received } = await read([chunkOf("a", 0, "aa")], [chunkOf("a", 0, "xxxx")]);

  expect(received).toEqual(["a@0 aa", "unreachable"]);
});

test.each([
  ["continues at the holder", false, "b@2 34"],
  ["returns from a holder that fails", true, "b@2 56"],
])("a relayed read %s", async (_, isFailing, last) => {
  const holder = await servers.start({
    readArtifacts: (call) => {
      if (isFailing) return void call.emit("error", statusOf(nlError("refused", "not here")));
      call.write(chunkOf("b", 2, "34", 2));
      call.end();
    },
  });
  const relay = await servers.start({
    readArtifacts: (call) => {
      const isFirst = Object(call.request).resumeAt === undefined;
      const chunk = isFirst ? chunkOf("b", 0, "12", 2) : chunkOf("b", 2, "56", 2);
      call.write({ ...chunk, holderAddress: holder.address });
      if (!isFirst) call.end();
    },
  });

  expect(await receive(relay.address)).toEqual(["b@0 12", last]);
});
