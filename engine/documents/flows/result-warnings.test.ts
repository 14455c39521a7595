import { expect, test } from "bun:test";
import { resultWarnings } from "./result-warnings.ts";

const source = { run: "echo 1", result: { from: "stdout" } };

test.each<[object, string]>([
  [{ run: "echo $NL_RESULT_LIST_ALL" }, "list-all is not in the step's after list; add it there"],
  [{ run: "echo $NL_RESULT_PLAIN", after: "plain" }, "plain has no result"],
  [{ command: ["python", "-c", 'os.environ["NL_RESULT_LIST"]'] }, "no step has that name"],
])("warns about %j", (step, cause) => {
  const flow = { jobs: { "list-all": source, plain: { run: "true" } }, finally: { use: step } };

  const warnings = resultWarnings({ schedules: { etl: flow } });

  expect(warnings).toEqual([expect.stringContaining(cause)]);
  expect(warnings[0]).toStartWith("schedules.etl.finally.use: NL_RESULT_");
});

test.each<object>([
  { run: "echo $NL_RESULT_A", after: [{ job: "a", when: "not_failed" }] },
  { run: "echo $NL_RESULT_A", array: { items_from: "a" } },
  { run: "echo $NL_RESULT_OTHER", after: "named" },
  { run: "echo $NL_RESULT_TYPED", after: "typed" },
  { run: "echo $NL_RESULT_OUTSIDE", after: "01j9xk5a2b3c" },
  { run: "NL_RESULT_B=1; echo $NL_RESULT_B; env | grep NL_RESULT_PART_" },
  { run: "true", description: "Ignores NL_RESULT_A" },
])("accepts %j", (use) => {
  const jobs = { a: source, named: { ...source, name: "other" }, typed: { type: "t" }, use };

  expect(resultWarnings({ jobs })).toEqual([]);
});
