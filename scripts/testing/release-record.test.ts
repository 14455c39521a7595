import { afterAll, expect, test } from "bun:test";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ReleaseRecord } from "./release-record.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-record-"));
afterAll(() => rmSync(directory, { recursive: true }));

const PASSED = {
  name: "soak",
  tally: { passed: 1, failed: 0, skipped: 0 },
  seconds: 3,
  skipped: ["a.test.ts: b"],
};

test("a part that passed counts for a later run, but only on the same commit", () => {
  const file = join(directory, "commits");

  new ReleaseRecord(file).add("c1", PASSED);

  const record = new ReleaseRecord(file);
  expect(record.passed("c1", "soak")).toMatchObject(PASSED);
  expect([record.passed("c2", "soak"), record.passed("c1", "mutants")]).toEqual([null, null]);
});

test.each([
  ["failed", { passed: 5, failed: 1, skipped: 0 }],
  ["was skipped", { passed: 0, failed: 0, skipped: 1 }],
])("a part that %s runs again", (name, tally) => {
  const record = new ReleaseRecord(join(directory, name));

  record.add("c1", { ...PASSED, tally });

  expect(record.passed("c1", "soak")).toBeNull();
});

test("an interrupted write loses no later result", () => {
  const file = join(directory, "torn");
  appendFileSync(file, '{"commit":"c1","na');

  new ReleaseRecord(file).add("c1", PASSED);

  expect(new ReleaseRecord(file).passed("c1", "soak")).toMatchObject(PASSED);
});
