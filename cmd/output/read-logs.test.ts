import { describe, expect, test } from "bun:test";
import type { Client, OutputChunk } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { WaitElementsResponse } from "../../proto/gen/nl/v1/calls.ts";
import { GetJobResponse, Job } from "../../proto/gen/nl/v1/jobs.ts";
import type { World } from "../cli/world.ts";
import { batchedOutputs } from "./batched-outputs.ts";
import { type LoggedJob, type LogOptions, readLogs } from "./read-logs.ts";

const NOW = Date.UTC(2026, 11, 24, 10);
const ALL: LogOptions = {
  follow: false,
  attempt: null,
  tailBytes: 0,
  lines: null,
  showsTimes: false,
  since: 0,
};

type Wrote = {
  readonly text: string;
  readonly at?: number;
  readonly attempt?: number;
  readonly skipped?: number;
};

/** Serves a job's chunks as a node does: from an offset, or only the last bytes. */
function fakeClient(
  jobs: Readonly<Record<string, readonly Wrote[]>>,
): Pick<Client, "readOutput" | "getJob"> {
  return {
    getJob: async (id) => {
      const attempts = [{ number: 1, state: id === "recalled" ? "declined" : "exited" }];
      return ok(GetJobResponse.fromPartial({ job: { attempts } }));
    },
    async *readOutput({ jobId, offset = 0, tailBytes = 0 }) {
      if (jobId.startsWith("private")) return yield err(nlError("forbidden", "permission denied"));
      const chunks = jobs[jobId];
      if (chunks === undefined) return yield err(nlError("not_found", `no job ${jobId}`));
      const total = chunks.reduce((sum, { text }) => sum + text.length, 0);
      const from = Math.max(offset, tailBytes > 0 ? total - tailBytes : 0);
      let at = 0;
      for (const chunk of chunks) {
        const cut = Math.max(0, from - at);
        const data = Buffer.from(chunk.text).subarray(cut);
        if (data.length > 0) yield ok(chunkOf(chunk, at + cut, data));
        at += chunk.text.length;
      }
    },
  };
}

const chunkOf = (
  { at, attempt = 1, skipped = 0 }: Wrote,
  offset: number,
  data: Buffer,
): OutputChunk => ({
  offset,
  data,
  attempt,
  stream: 1,
  skippedBytes: skipped,
  skippedCause: "",
  nodeId: "",
  at: 0,
  complete: false,
  written: at === undefined ? [] : [{ offset, at }],
});

async function printed(
  jobs: Readonly<Record<string, readonly Wrote[]>>,
  change: Partial<LogOptions> = {},
  requested: readonly LoggedJob[] = [{ id: "a", label: "" }],
) {
  const seen = { out: "", err: "" };
  const target = {
    write: async (bytes: Uint8Array) => {
      seen.out += Buffer.from(bytes);
    },
  };
  const record = (text: string): void => {
    seen.err += text;
  };
  const world = { target: () => target, err: record, env: {} } as unknown as World;
  const options = { ...ALL, ...change };
  const code = await readLogs(fakeClient(jobs), requested, { options, format: "table", world });
  return { ...seen, code };
}

test("prints the last lines, of any length, including one without a newline", async () => {
  const long = "x".repeat(200_000);
  const jobs = { a: [{ text: `one\n${long}\n` }, { text: "three\nfo" }, { text: "ur" }] };

  expect((await printed(jobs, { lines: 2 })).out).toBe("three\nfour");
  expect((await printed(jobs, { lines: 3 })).out).toBe(`${long}\nthree\nfour`);
  expect((await printed(jobs, { lines: 9 })).out).toBe(`one\n${long}\nthree\nfour`);
  expect((await printed({ a: [{ text: "one\ntwo\n" }] }, { lines: 1 })).out).toBe("two\n");
});

describe("timestamps", () => {
  const jobs = {
    a: [{ text: "old\nha" }, { text: "lf\n", at: NOW }, { text: "new\n", at: NOW + 60_000 }],
  };

  test("prefix each line, and missing ones are reported", async () => {
    const { out, err: stderr } = await printed(jobs, { showsTimes: true });

    const unknown = "-".padEnd(24);
    expect(out).toBe(`${unknown} old\n${unknown} half\n2026-12-24T10:01:00.000Z new\n`);
    expect(stderr).toBe(
      "nl: a: some lines have no timestamp because an older nl version ran the job\n",
    );
  });

  test("filter out older lines, but not those without a time", async () => {
    const known = { a: jobs.a.slice(1) };

    expect((await printed(known, { since: NOW + 1 })).out).toBe("new\n");
    expect((await printed(jobs, { since: NOW + 1 })).out).toBe("old\nhalf\nnew\n");
  });
});

test("lines of several jobs are labelled, and a failed read does not stop the rest", async () => {
  const jobs = { a: [{ text: "1\n2" }], b: [{ text: "3\n" }] };
  const requested = ["a", "gone", "b"].map((id) => ({ id, label: `${id} | ` }));

  const { out, err: stderr, code } = await printed(jobs, {}, requested);

  expect(out).toBe("a | 1\na | 2\nb | 3\n");
  expect(stderr).toContain("no job gone");
  expect(code).toBe(8);
});

test("a missing permission is reported once, however many jobs it concerns", async () => {
  const requested = ["private/0", "gone", "private/1"].map((id) => ({ id, label: "" }));

  const { err: stderr, code } = await printed({}, {}, requested);

  expect(stderr.match(/^error: .*/gm)).toEqual(["error: permission denied", "error: no job gone"]);
  expect(code).toBe(8);
});

test("the runs of a schedule that cannot be read are counted, unless all are denied", async () => {
  const jobs = { a: [{ text: "one\n" }] };
  const requested = ["private/0", "private/1", "a"].map((id) => ({ id, label: "" }));

  const some = await printed(jobs, { skipsDenied: true }, requested);
  const all = await printed(jobs, { skipsDenied: true }, requested.slice(0, 2));

  expect(some).toMatchObject({ out: "one\n", code: 0 });
  expect(some.err).toStartWith("warning: left out 2 jobs");
  expect(all.code).toBe(6);
  expect(all.err).toStartWith("error: permission denied");
});

test("the start of another attempt is reported", async () => {
  const jobs = { a: [{ text: "same\n" }, { text: "same\n", attempt: 2 }] };

  expect((await printed(jobs)).err).toBe("nl: a was restarted: this is attempt 2\n");
  const later = await printed({ a: [{ text: "x", attempt: 3 }] });
  expect(later.err).toBe("nl: a: this is attempt 3; for the previous one: nl logs --attempt 2 a\n");
  expect((await printed({ a: [{ text: "x", attempt: 3 }] }, { attempt: 3 })).err).toBe("");
});

test("an attempt that was recalled before it started is not mentioned", async () => {
  const jobs = { recalled: [{ text: "x", attempt: 2 }] };

  expect((await printed(jobs, {}, [{ id: "recalled", label: "" }])).err).toBe("");
});

test.each([
  [{}, 1],
  [{ since: NOW + 1 }, 1],
  [{ since: NOW + 3 }, 0],
  [{ tailBytes: 2 }, 0],
  [{ failsAtGap: false }, 0],
])("with %j, output whose middle was dropped gives exit code %d", async (change, code) => {
  const a = [
    { text: "a\n", at: NOW },
    { text: "y\n", at: NOW + 2, skipped: 9 },
    { text: "z\n", at: NOW + 4 },
  ];

  const seen = await printed({ a }, { failsAtGap: true, ...change });

  expect([seen.code, seen.out.at(-2)]).toEqual([code, "z"]);
});

describe("the elements of an array", () => {
  /** A rerun of the even indexes. Element 2 is masked, and element 4 has been deleted. */
  function evenElements(count: number, isBatchRejected = false) {
    const only = Array.from({ length: count }, (_, position) => 2 * position);
    const jobs = only.map((arrayIndex) =>
      Job.fromPartial({
        id: `e${arrayIndex}`,
        array: "a",
        arrayIndex,
        finishedAt: 1,
        spec: { array: { only } },
      }),
    );
    const calls: string[] = [];
    const readOutput = batchedOutputs(
      {
        async *readOutput({ jobId }) {
          calls.push(`${jobId}`);
          yield ok(chunkOf({ text: "" }, 0, Buffer.from("alone")));
        },
        async waitElements({ open = [] }) {
          calls.push("batch");
          if (isBatchRejected) return err(nlError("expired", "the array was deleted"));
          const elements = open.map((position) => ({
            job: { id: position === 2 ? "" : (jobs[position]?.id ?? ""), state: "completed" },
            hasOutput: true,
            output: [1, 2].includes(position)
              ? undefined
              : { chunks: [{ data: Buffer.from(`${only[position]}`) }] },
          }));
          return ok(WaitElementsResponse.fromPartial({ elements }));
        },
      },
      jobs,
    );
    const read = async (request = {}): Promise<string[]> => {
      const texts: string[] = [];
      for (const { id: jobId } of jobs) {
        for await (const chunk of readOutput({ jobId, ...request }, new AbortController().signal))
          texts.push(chunk.ok ? `${chunk.value.data}` : chunk.error.message);
      }
      return texts;
    };
    return { only, calls, read };
  }

  test("are read in batches, and alone only if their batch lacks them", async () => {
    const { only, calls, read } = evenElements(500);

    expect(await read()).toEqual(["0", "alone", "alone", ...only.slice(3).map(String)]);
    expect(calls).toEqual(["batch", "e2", "e4", "batch"]);
  });

  test("are read alone if their batch fails", async () => {
    expect(await evenElements(2, true).read()).toEqual(["alone", "alone"]);
  });

  test.each([{ attempt: 1 }, { offset: 1 }, { tailBytes: 1 }])(
    "are read alone with %j",
    async (part) => {
      const { calls, read } = evenElements(2);

      await read(part);

      expect(calls).toEqual(["e0", "e2"]);
    },
  );
});

test.each([
  { isDenied: true, texts: ["denied", "denied", "denied"], reads: 4 },
  { isDenied: false, texts: [], reads: 1 },
])("a batch of silent elements does not hide a denial: %j", async ({ isDenied, ...expected }) => {
  const jobs = ["e0", "e1", "e2"].map((id, arrayIndex) =>
    Job.fromPartial({ id, array: "a", arrayIndex, finishedAt: 1, state: "completed" }),
  );
  const seen = { texts: [] as string[], reads: 0 };
  const readOutput = batchedOutputs(
    {
      async *readOutput() {
        seen.reads += 1;
        if (isDenied) yield err(nlError("forbidden", "denied"));
      },
      waitElements: async () =>
        ok(WaitElementsResponse.fromPartial({ elements: jobs.map((job) => ({ job })) })),
    },
    jobs,
  );

  for (const { id: jobId } of jobs) {
    for await (const chunk of readOutput({ jobId }, new AbortController().signal))
      seen.texts.push(chunk.ok ? `${chunk.value.data}` : chunk.error.message);
  }

  expect(seen).toEqual({ texts: [...expected.texts], reads: expected.reads });
});
