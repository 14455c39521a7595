import { expect, test } from "bun:test";
import { CallsService, WaitElementsResponse } from "../../../proto/gen/nl/v1/calls.ts";
import { GetJobResponse, OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok } from "../../lib/result.ts";
import { bunClock } from "../../node/bun-platform.ts";
import type { Call, RouteDeclaration } from "../http/route.ts";
import { elementsRoute } from "./elements-route.ts";
import { outputRoute } from "./output-route.ts";

const [STDOUT, STDERR] = [1, 2];

/** The response body for a job that wrote 4 bytes to standard output, of which `chunks` are kept. */
async function bodyOf(
  query: string,
  chunks: readonly Partial<OutputChunk>[],
  accept = "*/*",
): Promise<string> {
  const job = GetJobResponse.fromPartial({
    job: { attempts: [{ stdoutBytes: 4, stderrBytes: 9 }] },
  });
  const api = {
    call: async () => ok(GetJobResponse.encode(job).finish()),
    async *readOutput() {
      for (const chunk of chunks) yield ok(OutputChunk.fromPartial({ attempt: 1, ...chunk }));
    },
  };
  return (await outputRoute.handle(callOf(api, query, accept))).text();
}

const callOf = (api: object, query: string, accept: string): Call =>
  ({
    deps: { api, platform: { clock: bunClock(), timers: { after: () => () => {} } } },
    caller: { signal: new AbortController().signal },
    id: "a",
    request: new Request(`http://localhost/v1/jobs/a/output${query}`, { headers: { accept } }),
    lastsLong: () => {},
  }) as unknown as Call;

const out = (text: string) => ({ stream: STDOUT, data: Buffer.from(text) });
const GAP = { skippedBytes: 7, skippedCause: "limit" };

test("a gap is marked where it is, with its size and cause", async () => {
  expect(await bodyOf("", [out("ab"), { ...out("d"), ...GAP }, { skippedCause: "cut-off" }])).toBe(
    "ab\n[nl: 7 bytes of this output are missing (limit)]\nd" +
      "\n[nl: parts of this output are missing (cut-off)]\n",
  );
});

test("a single stream has a mark only if the gap took some of its own bytes", async () => {
  const stderr = { stream: STDERR, data: Buffer.from("ee"), ...GAP };

  expect(await bodyOf("?stream=stdout", [out("ab"), stderr, out("cd")])).toBe("abcd");
  expect(await bodyOf("?stream=stdout", [out("ab"), stderr, out("d")])).toBe(
    "abd\n[nl: parts of this output are missing (limit)]\n",
  );
});

async function eventsOf(query: string, chunks: readonly Partial<OutputChunk>[]) {
  const body = await bodyOf(query, chunks, "text/event-stream");
  return [...body.matchAll(/^data: (\{".*)$/gm)].map(([, data]): unknown => JSON.parse(data ?? ""));
}

test("events report output that was cut off, although its size is unknown", async () => {
  expect(await eventsOf("", [out("ab"), { offset: 2, skippedCause: "cut-off" }])).toMatchObject([
    { data: btoa("ab"), skippedCause: "" },
    { data: "", offset: 2, skippedBytes: 0, skippedCause: "cut-off" },
  ]);
});

test("events of a single stream report every gap, without the other stream's data", async () => {
  const stderr = { stream: STDERR, data: Buffer.from("ee") };
  const chunks = [stderr, { ...stderr, ...GAP }, { skippedBytes: 3, skippedCause: "quota" }];

  expect(await eventsOf("?stream=stdout", chunks)).toMatchObject([
    { stream: "stdout", data: "", ...GAP },
    { stream: "stdout", data: "", skippedBytes: 3, skippedCause: "quota" },
  ]);
});

/** A finished array. Element 1 has an output that no batch includes, and element 2 wrote nothing. */
async function arrayBody(route: RouteDeclaration, query: string, accept = "*/*") {
  const count = 200;
  const job = { id: "a", state: "completed", finishedAt: 1, spec: { array: { count } } };
  const elements = Array.from({ length: count }, (_, arrayIndex) => ({
    job: { id: `e${arrayIndex}`, array: "a", arrayIndex, state: "completed", startedAt: 1 },
    hasOutput: arrayIndex !== 2,
    output: [1, 2].includes(arrayIndex)
      ? undefined
      : { chunks: [{ attempt: 1, ...out(`${arrayIndex},`) }] },
  }));
  const reads: string[] = [];
  const api = {
    async call(path: string, _caller: unknown, bytes: Buffer) {
      if (path !== CallsService.waitElements.path)
        return ok(GetJobResponse.encode(GetJobResponse.fromPartial({ job })).finish());
      const { next, withOutput } = CallsService.waitElements.requestDeserialize(bytes);
      const some = elements
        .slice(next)
        .map((one) => (withOutput ? one : { ...one, output: undefined }));
      const batch = WaitElementsResponse.fromPartial({ elements: some, next: count, done: true });
      return ok(WaitElementsResponse.encode(batch).finish());
    },
    async *readArtifacts() {},
    async *readOutput(_caller: unknown, { jobId }: { readonly jobId: string }) {
      reads.push(jobId);
      yield ok(OutputChunk.fromPartial({ attempt: 1, ...out("read,") }));
    },
  };
  return { body: await (await route.handle(callOf(api, query, accept))).text(), reads };
}

test("the output of an array takes a read only for an element that no batch includes", async () => {
  const { body, reads } = await arrayBody(outputRoute, "");

  expect(body).toStartWith("0,read,3,4,");
  expect(body).toEndWith(",199,");
  expect(reads).toEqual(["a/1"]);
});

test("a part of an element's output is not taken from a batch", async () => {
  const resumed = await arrayBody(outputRoute, "?since=198.1.2", "text/event-stream");

  expect(resumed.reads).toEqual(["a/198"]);
  expect((await arrayBody(outputRoute, "?tail=1")).reads).toHaveLength(199);
  expect((await arrayBody(outputRoute, "?attempt=1")).reads).toHaveLength(199);
});

test("the stream of elements marks an output that it lacks, and resumes at a position", async () => {
  const { body } = await arrayBody(elementsRoute, "?since=1");
  const { elements } = JSON.parse(/^data: (.*)$/m.exec(body)?.[1] ?? "");

  expect(elements.slice(0, 3)).toMatchObject([
    { job: { arrayIndex: 1 }, output: null },
    { job: { arrayIndex: 2 }, output: { stdout: "", stderr: "" } },
    { job: { arrayIndex: 3 }, output: { stdout: btoa("3,"), stderr: "" } },
  ]);
  expect(body).toMatch(/^id: 200\n.*\nevent: end\n/s);
});
