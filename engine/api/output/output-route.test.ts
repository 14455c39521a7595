import { expect, test } from "bun:test";
import { GetJobResponse, OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok } from "../../lib/result.ts";
import { bunClock } from "../../node/bun-platform.ts";
import type { Call } from "../http/route.ts";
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
  const call = {
    deps: { api, platform: { clock: bunClock(), timers: { after: () => () => {} } } },
    caller: { signal: new AbortController().signal },
    id: "a",
    request: new Request(`http://localhost/v1/jobs/a/output${query}`, { headers: { accept } }),
    lastsLong: () => {},
  } as unknown as Call;
  return (await outputRoute.handle(call)).text();
}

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
