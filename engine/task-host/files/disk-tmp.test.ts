import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainSpec } from "../../documents/jobs/plain-spec.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { makeDiskTmp, wantsDiskTmp } from "./disk-tmp.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-tmp-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

test.each<[Partial<JobSpec>, string, boolean]>([
  [{}, "", false],
  [{ env: { TMPDIR: "/tmp" } }, "array", true],
  [{ upload: "a" }, "", true],
  [{ upload: "a" }, "array", false],
  [{ network: "bridge" }, "array", true],
  [{ network: "bridge", tmpBytes: 1024 }, "", false],
])("a job with %j in %j has /tmp on disk: %p", (fields, array, expected) => {
  expect(wantsDiskTmp({ spec: { ...plainSpec(["x"]), ...fields }, array })).toBe(expected);
});

test("a volume below /tmp keeps /tmp in memory", () => {
  expect(makeDiskTmp(directory, [{ source: "/a", target: "/tmp/a", readOnly: true }])).toEqual([]);
});
