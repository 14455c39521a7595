import { expect, test } from "bun:test";
import { specToMessage } from "../model/wire/spec-message.ts";
import { definitionOf } from "../records/definition.ts";
import { parseSchedule } from "../schedules/documents/schedule-document.ts";
import { parseFlow } from "./flows/flow-document.ts";
import { parseJobSpec } from "./jobs/parse-job-spec.ts";

/** No default or conversion undoes a value that the user wrote. */

function specOf(fields: object) {
  const spec = parseJobSpec({ run: "true", ...fields });
  if (!spec.ok) throw new Error(`${spec.error.field} ${spec.error.message}`);
  return spec.value;
}

test("the default max_backoff does not shorten a longer backoff", () => {
  expect(specOf({ retries: { backoff: "1h" } }).retries.maxBackoffMillis).toBe(3_600_000);
  expect(specOf({ retries: { backoff: "1s" } }).retries.maxBackoffMillis).toBe(300_000);
});

test("an explicit max_backoff survives the job's definition", () => {
  const spec = specOf({ retries: { count: 1, backoff: "1h", max_backoff: "5m" } });

  expect(specOf(definitionOf(specToMessage(spec))).retries).toEqual(spec.retries);
});

test("a schedule that catches up on several runs queues them, unless overlap is set", () => {
  const given = [{ catch_up: "all" }, { catch_up: 3 }, {}, { catch_up: "all", overlap: "skip" }];

  const read = given.map((fields) => parseSchedule("s", { every: "1m", run: "true", ...fields }));

  expect(read.map((one) => one.ok && one.value.overlap)).toEqual([
    "queue",
    "queue",
    "skip",
    "skip",
  ]);
});

test.each([
  [{ array: { items: ["a", "b\0c"] } }, "array.items.1"],
  [{ entrypoint: ["a\0b"] }, "entrypoint"],
])("rejects a NUL byte that would cut a value short: %j", (fields, field) => {
  expect(() => specOf(fields)).toThrow(`${field} contains a NUL byte`);
});

test("a flow's name may have letters of any script; an error states the naming rule", () => {
  const jobs = { one: { run: "true" } };
  const rule = { error: { message: expect.stringContaining("letters") } };

  expect(parseFlow({ name: "prüfung 日本", jobs }).ok).toBe(true);
  expect(parseFlow({ name: "a/b", jobs })).toMatchObject(rule);
  expect(parseFlow({ jobs: { prüfung: { run: "true" } } })).toMatchObject(rule);
});

test("rejects two jobs of a flow whose results would share a variable", () => {
  const job = { run: "true", result: "n.json" };
  const jobs = { "a-b": job, a_b: job, use: { run: "true", after: ["a-b", "a_b"] } };

  expect(parseFlow({ jobs })).toMatchObject({
    error: { field: "jobs.use.after", message: expect.stringContaining("NL_RESULT_A_B") },
  });
});
