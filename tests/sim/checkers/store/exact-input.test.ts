import { expect, test } from "bun:test";
import type { JobId } from "../../../../engine/model/ids.ts";
import { specWith } from "../../../../engine/state/testing/test-cluster.ts";
import type { PastJob } from "../../store/job-history.ts";
import { exactWriters } from "./exact-input.ts";

const ALL = [0, 1, 2];

const PAST = {
  owner: "ann",
  element: null,
  firstRun: "first" as JobId,
  repeats: "first",
  firstFlow: "flow",
  isRecomputation: false,
  endedAt: 1,
  deletedAt: Number.POSITIVE_INFINITY,
  isRemembered: true,
} as const;

/** A run of the array, followed by its elements. */
function run(name: string, failed: readonly number[], only: readonly number[] = []): PastJob[] {
  const id = name as JobId;
  const spec = specWith({ array: { count: ALL.length, maxParallel: 0, items: [], only } });
  const elements = (only.length > 0 ? only : ALL).map((index): PastJob => {
    const state = failed.includes(index) ? "failed" : "completed";
    return { ...PAST, id: `${id}/${index}` as JobId, spec, state, element: { array: id, index } };
  });
  return [{ ...PAST, id, spec, state: failed.length > 0 ? "failed" : "completed" }, ...elements];
}

test.each([
  ["completed", [], ["repair/0", "second/1", "second/2"]],
  ["failed", [2], ["repair/0", "first/1", "first/2"]],
])("an overtaken repair amends the newest complete run: the second has %s", (_, failed, ids) => {
  const repair = run("repair", [], [0]);
  const jobs = [...run("first", [0]), ...run("second", failed), ...run("third", [1]), ...repair];
  const after = ["first", "repair"].map((job) => ({ job, when: "any" }) as const);
  const job: PastJob = { ...PAST, id: "use" as JobId, spec: specWith({ after }), state: "running" };

  const writers = ALL.flatMap((index) => [
    ...exactWriters({ job, producer: repair[0] as PastJob, index }, { all: () => jobs }, 2),
  ]);

  expect<string[]>(writers).toEqual(ids);
});
