import { expect, test } from "bun:test";
import { Job } from "../../proto/gen/nl/v1/jobs.ts";
import { partialRunNote, withChange } from "./rerun.ts";

test.each([
  ["env.N=1", { env: { A: "x", N: "1" } }],
  ["labels.example.org/part=007", { labels: { "example.org/part": "007" } }],
  ["name=2026", { name: "2026" }],
  ["umask=277", { umask: "277" }],
  ["retries=3", { retries: 3 }],
  ["resources.memory=2Gi", { resources: { memory: "2Gi" } }],
  ['env={"B":"2"}', { env: { B: "2" } }],
  ["run=make test", { run: "make test", command: undefined }],
])("--set %s changes that field, and strings stay strings", (change, expected) => {
  const fields = { env: { A: "x" }, command: ["true"] };

  expect(withChange(fields, change)).toEqual({ ...fields, ...expected });
});

test("one entry of a KEY=VALUE list changes, and the others stay", () => {
  expect(withChange({ reserve: ["db=2", "licence"] }, "reserve.db=3")).toEqual({
    reserve: { db: "3", licence: "" },
  });
});

const PART = "job b has only 1 of 3 elements, and so does its rerun; to run all:";

test.each([
  ["a partial rerun", { rerunOf: "a" }, [1], `${PART} rerun the original array`],
  ["a resumed step", { rerunOf: "a", flow: "f" }, [1], `${PART} nl rerun f --only part`],
  ["a full rerun", { rerunOf: "a" }, [], null],
  ["a rerun of every element", { rerunOf: "a" }, [0, 1, 2], null],
  ["an array submitted with some indexes", {}, [1], null],
  ["an element", { rerunOf: "a", array: "c" }, [1], null],
])("the note on rerunning %s", (_, links, only, expected) => {
  const spec = { name: "part", array: { count: 3, only } };

  expect(partialRunNote(Job.fromPartial({ id: "b", spec, ...links }))).toBe(expected);
});
