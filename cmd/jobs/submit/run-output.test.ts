import { describe, expect, test } from "bun:test";
import type { OutputChunk } from "../../../engine/client/client.ts";
import { ok } from "../../../engine/lib/result.ts";
import { GetJobResponse } from "../../../proto/gen/nl/v1/jobs.ts";
import type { World } from "../../cli/world.ts";
import type { OutputTarget } from "../../print/output-target.ts";
import { RunOutput } from "./run-output.ts";

const chunk = (attempt: number, text: string, gap: Partial<OutputChunk> = {}): OutputChunk => ({
  offset: 0,
  stream: 1,
  skippedBytes: 0,
  skippedCause: "",
  nodeId: "",
  at: 0,
  complete: false,
  attempt,
  data: Buffer.from(text),
  written: [],
  ...gap,
});

/** A run whose stdout is a truncatable file or a pipe. */
function runInto(kind: "file" | "pipe" | "terminal", expectsRestart = false, firstState = "lost") {
  const seen = { stdout: "", stderr: "" };
  const target = (stream: "stdout" | "stderr"): OutputTarget => ({
    write: async (bytes) => {
      seen[stream] += Buffer.from(bytes).toString();
    },
    truncate: () => {
      if (kind === "file") seen[stream] = "";
      return kind === "file";
    },
  });
  const err = (text: string) => (seen.stderr += text);
  const world = { target, err, outIsTerminal: kind === "terminal" } as unknown as World;
  const job = { attempts: [{ number: 1, state: firstState }] };
  const client = { getJob: async () => ok(GetJobResponse.fromPartial({ job })) };
  return { seen, output: new RunOutput({ client, jobId: "aaaaaaaaaaaa", world, expectsRestart }) };
}

describe("output of a restarted job", () => {
  test("replaces the previous attempt's output in a file", async () => {
    const { seen, output } = runInto("file");
    await output.pass(chunk(1, "half of the du", { skippedBytes: 1 }));

    await output.pass(chunk(2, "the dump"));

    output.end();
    expect(seen.stdout).toBe("the dump");
    expect(seen.stderr).toContain("this is attempt 2");
  });

  test("leaves a file empty when the later attempt wrote nothing", async () => {
    const { seen, output } = runInto("file");
    await output.pass(chunk(1, "half of the du"));

    await output.beginAttempt(2);

    expect(seen.stdout).toBe("");
  });

  test("is not appended to partial output in a pipe", async () => {
    const { seen, output } = runInto("pipe");
    await output.pass(chunk(1, "half of the du"));

    const failure = await output.pass(chunk(2, "the dump")).catch((error) => error);

    expect(failure.error).toMatchObject({ code: "output_incomplete" });
    expect(seen.stdout).toBe("half of the du");
  });

  test.each([
    ["file", 1],
    ["pipe", 1],
    ["pipe", 5_000_000],
  ] as const)("with retries, a %s gets only the last attempt, of %d rows", async (kind, rows) => {
    const { seen, output } = runInto(kind, true);
    const [first, last] = ["one\n".repeat(rows), "two\n".repeat(rows)];
    await output.pass(chunk(1, first));
    for (const text of ["head\n", last, "tail\n"]) await output.pass(chunk(2, text));

    await output.release("stdout");

    expect(seen.stdout === `head\n${last}tail\n`).toBe(true);
    expect(seen.stderr.startsWith(`${first}nl: `)).toBe(true);
  });

  test("with retries, a terminal shows each attempt at once", async () => {
    const { seen, output } = runInto("terminal", true);

    await output.pass(chunk(1, "one "));
    await output.pass(chunk(2, "two"));

    expect(seen.stdout).toBe("one two");
  });
});

test("a job that was recalled before it started is not reported as restarted", async () => {
  const { seen, output } = runInto("pipe", false, "declined");

  await output.pass(chunk(2, "the dump"));

  expect(seen).toEqual({ stdout: "the dump", stderr: "" });
});

test("missing output fails the run with its cause", async () => {
  const { output } = runInto("file");
  const gap = { skippedBytes: 29, skippedCause: "disk-full", nodeId: "n1" };

  await output.pass(chunk(1, "", { ...gap, complete: true }));

  const why = "29 bytes of the output were not kept: the disk of n1 was full";
  expect(() => output.end()).toThrow(why);
});
