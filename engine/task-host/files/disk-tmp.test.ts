import { afterAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainSpec } from "../../documents/jobs/plain-spec.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { overrideLimits } from "../../model/limits.ts";
import { watchDisk } from "../artifacts/watch-disk.ts";
import { diskTmpPath, makeDiskTmp, wantsDiskTmp } from "./disk-tmp.ts";
import { DEPTH_MAX } from "./job-directory.ts";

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

test("a job is stopped when its /tmp exceeds the limit", async () => {
  using _limits = overrideLimits({ diskTmpBytes: 50_000 });
  const { promise, resolve } = Promise.withResolvers<string>();
  makeDiskTmp(directory, []);
  writeFileSync(join(diskTmpPath(directory), "large"), randomBytes(100_000));

  const stop = watchDisk({
    spec: { ...plainSpec(["x"]), network: "bridge" },
    directory,
    hasFreeSpace: () => true,
    onFull: () => resolve("disk"),
    onTmpFull: () => resolve("tmp"),
  });

  expect(await promise.finally(stop)).toBe("tmp");
});

test("a deeply nested /tmp stops its job only when the disk is low on space", async () => {
  const { promise, resolve } = Promise.withResolvers<string>();
  const task = join(directory, "nested");
  mkdirSync(join(diskTmpPath(task), "a/".repeat(DEPTH_MAX + 1)), { recursive: true });
  let checks = 0;

  const stop = watchDisk({
    spec: { ...plainSpec(["x"]), network: "bridge" },
    directory: task,
    hasFreeSpace: () => ++checks === 1,
    onFull: () => resolve("disk"),
    onTmpFull: () => resolve("tmp"),
  });

  expect(await promise.finally(stop)).toBe("disk");
});
