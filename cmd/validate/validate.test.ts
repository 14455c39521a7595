import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { runInProcess } from "../cli/testing/run-in-process.ts";

const validate = (text: string, ...words: readonly string[]) =>
  runInProcess(["validate", "-", ...words], text);

test.each([
  ["job", "run: make"],
  ["job", "{type: test_sleep, parameters: {seconds: 1}}"],
  ["job", "#!/bin/sh\n#SBATCH --time=10\necho hi\n"],
  ["flow", "jobs: {a: {run: x, upload: .}, b: {run: y, after: a}}"],
  ["flow", "parameters: [{name: t}]\njobs: {a: {run: x, timeout: '${t}'}}"],
  ["template", "{parameters: [{name: who}], run: 'echo ${who}'}"],
  ["template", "{description: d, jobs: {a: {run: x}}}"],
  ["template", "{name: f, description: d, jobs: {a: {run: x, description: e}}}"],
  ["apply", "templates: {t: {jobs: {a: {run: x}}}}\nschedules: {s: {every: 1h, type: t}}"],
  ["node", "slots: 4"],
])("accepts a %s file: %s", async (kind, text) => {
  expect(await validate(text)).toMatchObject({
    code: 0,
    out: `standard input: valid ${kind} file\n`,
  });
});

test.each([
  ["run: make\nimge: x", "line 2: imge: is not a field"],
  ["jobs:\n  a: {run: x, after: b}\n  b: {run: x, after: a}", "dependency cycle"],
  ["jobs: {a: {run: x, after: nope}}", "after refers to nope"],
  ["parameters: [{name: t}]\njobs: {a: {run: x, imge: '${t}'}}", "jobs.a.imge: is not a field"],
  [
    "parameters: [{name: t}]\njobs: {a: {run: x, timeout: '${t}'}, b: {run: x, after: c}}",
    "after refers to c",
  ],
  ["parameters: [{name: x}]\nrun: eval ${x}", "line 2: run: has ${x}"],
  ["schedules:\n  s: {cron: '61 * * * *', run: x}", "line 2: schedules.s.cron"],
  ["schedules:\n  s: {every: 1h, jobs: {a: {run: x, after: a}}}", "dependency cycle"],
  ["templates:\n  t: {jobs: {a: {rnu: x}}}", "line 2: templates.t.jobs.a.rnu"],
  [
    "parameters: [{name: x}]\nrun: a\narray: {items_file: 'list-${x}'}",
    "line 3: array.items_file: has ${x}, but this field takes no parameter",
  ],
  ["slots: many", "line 1"],
  ["run: [", "standard input"],
  ["", "standard input"],
])("rejects %j", async (text, sentence) => {
  const { code, out, err } = await validate(text);

  expect(err).toContain(sentence);
  expect(out).toBe("");
  expect(code).not.toBe(0);
});

test("warns about a template that only a cluster has, and checks the other fields", async () => {
  const valid = await validate("schedules: {s: {every: 1h, type: theirs}}");
  const invalid = await validate("schedules: {s: {every: 1h, type: theirs, timeout: soon}}");

  expect(valid).toMatchObject({ code: 0, err: expect.stringContaining("theirs is not in these") });
  expect(invalid.err).toContain("schedules.s.timeout");
});

test("checks every file, and fails if any is invalid", async () => {
  const { code, out, err } = await runInProcess(["validate", "missing.yaml", "-"], "run: x");

  expect([code === 0, out]).toEqual([false, "standard input: valid job file\n"]);
  expect(err).toContain("cannot read missing.yaml");
});

test("--kind decides for a file whose fields fit several kinds", async () => {
  expect((await validate("driver: process", "--kind", "node")).code).toBe(0);
});

test("does not search the lines of an items_file for placeholders", async () => {
  const directory = mkdtempSync(`${tmpdir()}/nl-items-`);
  writeFileSync(`${directory}/items`, "${baseDir}/a\n");
  const job = `{run: a, array: {items_file: ${directory}/items}}`;

  const result = await validate(`parameters: [{name: x}]\njobs: {a: ${job}}`);

  rmSync(directory, { recursive: true });
  expect(result).toMatchObject({ code: 0, err: "" });
});

test.each([
  ["run: x\nmemory: 1Gi\nenv_file: a\ntimeout: soon", [2, 3, 4]],
  ["jobs:\n  a: {run: x, imge: y}\n  b: {run: x, after: a, retries: many}", [2, 3]],
  [
    "schedules:\n  s:\n    cron: 61 * * * *\n    run: x\n    mem: 1\n  t: {every: x, run: y}",
    [3, 5, 6],
  ],
  ["schedules:\n  s:\n    cron: 61 * * * *\n    timezone: UTC\n    run: x", [3]],
  ["rnu: x\nname: a", [1]],
])("reports every error of %j, and no consequence of one", async (text, lines) => {
  const { err } = await validate(text);
  const json = await validate(text, "-o", "json");

  const found = [...err.matchAll(/^error: (?:.*?line (\d+))?/gm)].map(([, line]) => Number(line));
  expect(found.sort(), err).toEqual(lines);
  expect(JSON.parse(json.err).error.code).toBe("invalid_spec");
});
