import { expect, test } from "bun:test";
import { createModel, type Model, reduce } from "./model.ts";
import { NOW, sampleModel } from "./testing/sample-model.ts";

const [SAMPLE] = sampleModel().jobs.values();

function receive(model: Model, ids: string[], { first = false, done = false }): string[] {
  const jobs = ids.flatMap((id) => (SAMPLE === undefined ? [] : [{ ...SAMPLE, id }]));
  reduce(model, { kind: "snapshot", jobs, nodes: [], first, done, totalJobs: 0 }, NOW);
  return [...model.jobs.keys()].sort();
}

test("a job that a new snapshot lacks is removed when the snapshot is complete", () => {
  const model = createModel(NOW);
  receive(model, ["a", "b", "c"], { first: true, done: true });

  expect(receive(model, ["a"], { first: true })).toEqual(["a", "b", "c"]);
  expect(receive(model, ["c", "d"], { done: true })).toEqual(["a", "c", "d"]);
});

test("an interrupted snapshot leaves no job behind", () => {
  const model = createModel(NOW);
  receive(model, ["a", "b"], { first: true, done: true });
  receive(model, ["a", "c"], { first: true });

  expect(receive(model, ["b"], { first: true, done: true })).toEqual(["b"]);
});
