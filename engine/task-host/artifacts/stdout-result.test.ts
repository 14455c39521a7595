import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ResultFormat } from "../../model/job-spec.ts";
import { TaskOutput } from "../output/task-output.ts";
import { stdoutResult } from "./stdout-result.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-result-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

async function resultFrom(printed: string | Buffer, format: ResultFormat, keepBytes = 1 << 22) {
  const output = new TaskOutput(directory, { keepBytes });
  const bytes = Buffer.from(printed);
  for (let at = 0, size = 1; at < bytes.length; at += size, size += 1) {
    void output.write("stdout", bytes.subarray(at, at + size));
    void output.write("stderr", Buffer.from("progress\n"));
  }
  const result = await stdoutResult(output, format);
  output.complete();
  return result.ok ? result.value : `error: ${result.error}`;
}

test.each<[ResultFormat, string, string]>([
  ["json", ' {"id": 12345678901234567890}\n', '{"id": 12345678901234567890}'],
  ["text", ' é "a"\n\nb\r\n\n', '" é \\"a\\"\\n\\nb"'],
  ["text", "", '""'],
  ["lines", "a b\r\n\n 7\nlast", '["a b"," 7","last"]'],
  ["lines", "\n", "[]"],
])("reads %s from %j", async (format, printed, json) => {
  expect(await resultFrom(printed, format)).toBe(json);
});

test.each<[string, ResultFormat, string | Buffer]>([
  ["is empty", "json", "\n"],
  ["is not one JSON value", "json", "loading\n[1]\n"],
  ["is not UTF-8", "text", Buffer.from([0xff])],
  ["has a NUL byte", "lines", "a\0b"],
  ["exceeds 1 MiB", "text", "a".repeat(1024 * 1024 + 1)],
  ["exceeds 1 MiB", "lines", "a\n".repeat(300_000)],
])("rejects output that %s (%s)", async (problem, format, printed) => {
  expect(await resultFrom(printed, format)).toStartWith(`error: ${problem}`);
});

test("rejects output of which only the head and the tail were kept", async () => {
  expect(await resultFrom("item\n".repeat(2_000), "lines", 1024)).toContain("raise output_keep");
});
