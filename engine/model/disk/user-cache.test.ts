import { expect, test } from "bun:test";
import { specWith } from "../../state/testing/test-cluster.ts";
import type { JobSpec } from "../job-spec.ts";
import { mayPruneCache } from "./user-cache.ts";

const CACHE = { source: "user-cache", target: "/cache", readOnly: false };

test.each<[string, boolean, Partial<JobSpec>]>([
  ["mounts user-cache", true, {}],
  ["mounts no volume", false, { volumes: [] }],
  ["mounts another volume", false, { volumes: [{ ...CACHE, source: "data" }] }],
  ["can only read user-cache", false, { volumes: [{ ...CACHE, readOnly: true }] }],
  ["has an upload", false, { upload: "a".repeat(64) }],
  ["has artifacts", false, { artifacts: ["out"] }],
  ["has a result", false, { result: "out.json" }],
  ["is an array", false, { array: { count: 2, maxParallel: 0, items: [], only: [] } }],
])("a job that %s may run on a low disk: %p", (_, mayRun, fields) => {
  expect(mayPruneCache(specWith({ volumes: [CACHE], ...fields }))).toBe(mayRun);
});
