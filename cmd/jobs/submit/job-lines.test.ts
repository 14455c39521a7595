import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isBetweenSpecs } from "../../../engine/documents/jobs/spec-line.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { World } from "../../cli/world.ts";
import { openSource, parseLine } from "./job-lines.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-job-lines-"));
afterAll(() => rmSync(directory, { recursive: true }));

// Reading a file does not use the `World`.
const NO_WORLD = {} as World;
const asItIs = (spec: JobSpec): JobSpec => spec;

test("lines are numbered and progress through the file is known", async () => {
  const path = join(directory, "jobs.jsonl");
  writeFileSync(path, "ä\r\n\nthree");
  const source = openSource(path, NO_WORLD);

  const read: unknown[] = [];
  for await (const { number, text } of source.lines()) read.push([number, text]);

  expect(read).toEqual([
    [1, "ä"],
    [2, ""],
    [3, "three"],
  ]);
  expect(source.fraction()).toBeGreaterThan(0.9);
});

test("an unreadable file is rejected before anything is sent", () => {
  expect(() => openSource(join(directory, "nowhere"), NO_WORLD)).toThrow("it does not exist");
  expect(() => openSource(directory, NO_WORLD)).toThrow("it is a directory");
});

test("a line may carry the id of its job, so that sending it again is safe", async () => {
  const line = '{"id":"aaaa00000001","run":"true"}';

  expect(await parseLine(line, asItIs)).toMatchObject({
    ok: true,
    value: { jobId: "aaaa00000001" },
  });
});

test("a line copied from a list may keep its comma", async () => {
  expect(await parseLine('{"run":"true"}, ', asItIs)).toMatchObject({ ok: true });
});

test("comments and list brackets are skipped", () => {
  const between = ["", "# nightly", " // nightly", "[", "]", " ],"];

  expect(between.filter(isBetweenSpecs)).toEqual(between);
  expect(['{"run":"x"}', "[1]", "x"].filter(isBetweenSpecs)).toEqual([]);
});

test("flags override a line's own fields", async () => {
  const named = (spec: JobSpec): JobSpec => ({ ...spec, name: "flag" });

  const parsed = await parseLine('{"run":"true","name":"own"}', named);

  expect(parsed).toMatchObject({ ok: true, value: { spec: { name: "flag" } } });
});

test.each([
  ["[]", "is not a JSON job spec"],
  // In YAML, one line of a multi-line spec would parse as a job of its own.
  ['{"run":"a"}\r{"run":"b"}', "has several specs with carriage returns between them"],
  ['  "run": "true"', "is not a JSON job spec; write one spec per line"],
  ["  {", "is an incomplete job spec"],
  ["{bad", "has an unclosed {"],
  ['{"runn":"x"}', "runn: is not a field of a job spec (did you mean run?)"],
  ['{"run":"x","id":"zzz"}', "id: must be 12 characters"],
  [`{"run":"${"x".repeat(140_000)}"}`, "longer than 131072 bytes"],
])("rejects %p with a one-line message", async (line, part) => {
  const parsed = await parseLine(line, asItIs);

  expect(parsed.ok).toBe(false);
  if (!parsed.ok) expect(parsed.error).toContain(part);
});
