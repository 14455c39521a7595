import { expect, test } from "bun:test";
import { withChange } from "./rerun.ts";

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
