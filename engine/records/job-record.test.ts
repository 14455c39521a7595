import { expect, test } from "bun:test";
import { Job } from "../../proto/gen/nl/v1/jobs.ts";
import { jobDetail } from "./job-record.ts";

const ITEMS = ["a.csv", "b.csv"];
const ELEMENT = { array: "parent", arrayIndex: 1, arrayItem: "b.csv" };

function printedItems(job: Partial<typeof ELEMENT>, array: { placeholders?: true }): unknown {
  const spec = { command: ["gzip"], array: { count: 2, items: ITEMS, ...array } };
  return JSON.stringify(jobDetail(Job.fromPartial({ ...job, spec }))).match(/\w\.csv/g);
}

test("an element of a map shows only its own item", () => {
  expect(printedItems(ELEMENT, { placeholders: true })).toEqual(["b.csv"]);
});

test("the map itself, and an element of a released kind of array, show all items", () => {
  expect(printedItems({}, { placeholders: true })).toEqual([...ITEMS, ...ITEMS]);
  expect(printedItems(ELEMENT, {})).toEqual(["b.csv", ...ITEMS, ...ITEMS]);
});
