import { expect, test } from "bun:test";
import { allOutcomeWarnings } from "./outcome-warnings.ts";
import { parseSchedule } from "./schedule-document.ts";

const POLL = { empty_on_exit: 99 };
const CARRY = { carry: true, result: { from: "stdout" } };
const ARRAY = { array: { items_from: "a" } };
const HERE = { here: "/data", artifacts: ["out"] };
const optional = (job: string): object => ({ job, when: "not_failed" });

function warnings(
  schedules: Record<string, Record<string, object | number | string>>,
): readonly string[] {
  const parsed = Object.entries(schedules).map(([name, fields]) => {
    const steps = Object.entries(fields["jobs"] ?? { a: {} });
    const jobs = Object.fromEntries(steps.map(([key, step]) => [key, { run: "true", ...step }]));
    const read = parseSchedule(name, { cron: "@daily", ...fields, jobs });
    if (!read.ok) throw new Error(JSON.stringify(read.error));
    return { ...read.value, ...read.value.alert };
  });
  return allOutcomeWarnings(parsed);
}

test.each<[string, object]>([
  ["a has empty_on_exit: 1,", { a: { empty_on_exit: 1 } }],
  ["a has empty_on_exit: 127,", { a: { empty_on_exit: 127 } }],
  ["b is skipped whenever a is", { a: POLL, b: { after: [optional("a")] } }],
  [
    "whenever b and c are",
    { a: { result: "r" }, b: ARRAY, c: ARRAY, d: { after: ["b", "c"].map(optional) } },
  ],
  ["empty although a has worked", { a: { artifacts: ["x"] }, b: { ...POLL, after: "a" } }],
  ["empty although a has worked", { a: CARRY, b: { after: "a" }, c: { ...POLL, after: "b" } }],
  ["the run succeeds without b", { a: POLL, b: { ...POLL, after: "a" }, c: { after: "b" } }],
  ["c is skipped and the run is empty", { a: POLL, b: POLL, c: { after: ["a", "b"] } }],
  ["its retry finds nothing", { a: { ...POLL, retries: 2 } }],
  ["if b has no items, c is skipped", { a: CARRY, b: ARRAY, c: { after: "b" } }],
  ["if b fails, c is skipped", { a: CARRY, b: { allow_failure: true }, c: { after: "b" } }],
  [
    "if b has nothing to do, c is skipped",
    { a: { ...CARRY, ...POLL }, b: POLL, c: { after: "b" } },
  ],
  [
    "to run c regardless, use after: [a, {job: b, when: not_failed}]",
    { a: CARRY, b: ARRAY, c: { after: "b" }, d: { after: "c" } },
  ],
  [
    "if b has no items, c is skipped",
    {
      a: CARRY,
      b: ARRAY,
      c: { after: "b" },
      d: { after: [{ job: "c", when: "any" }] },
      e: { after: "d" },
    },
  ],
  [
    "c is skipped and the run is empty",
    { a: POLL, b: POLL, c: { after: ["a", "b"] }, d: { after: "c" } },
  ],
  ["a and b can run at the same time", { a: HERE, b: HERE }],
  ["a and b can run at the same time", { a: HERE, b: { ...HERE, artifacts: ["./out/*.csv"] } }],
])("warns that %s", (text, jobs) => {
  expect(warnings({ etl: { jobs } })).toEqual([expect.stringContaining(text)]);
});

test.each<[string, object]>([
  ["a poll before its load", { a: POLL, b: { ...CARRY, after: "a" } }],
  ["a poll after a step that keeps nothing", { a: {}, b: { ...POLL, after: "a" } }],
  ["retries with a cursor", { a: { ...POLL, ...CARRY, retries: 2 } }],
  ["polls with a load each", { a: POLL, b: POLL, c: { after: "a" }, d: { after: "b" } }],
  ["polls of which either is enough", { a: POLL, b: POLL, c: { after: ["a", "b"].map(optional) } }],
  ["an array as the last step", { a: CARRY, b: ARRAY }],
  ["an optional array", { a: CARRY, b: ARRAY, c: { after: ["a", optional("b")] } }],
  ["an optional last step", { a: CARRY, b: ARRAY, c: { after: "b", allow_failure: true } }],
  ["a failure handler", { a: CARRY, b: ARRAY, c: { after: [{ job: "b", when: "failure" }] } }],
  [
    "an optional branch",
    { a: CARRY, b: { allow_failure: true }, c: { after: "b" }, d: { after: ["a", optional("c")] } },
  ],
  [
    "a branch that is declared optional as its remark advises",
    {
      a: CARRY,
      b: { allow_failure: true },
      c: { after: "b" },
      d: { after: [{ job: "b", when: "any" }, optional("c")] },
    },
  ],
  [
    "steps that share a directory in turn",
    { a: HERE, b: { after: "a" }, c: { ...HERE, after: "b" } },
  ],
  [
    "steps with one concurrency key",
    { a: { ...HERE, concurrency: "k" }, b: { ...HERE, concurrency: "k" } },
  ],
  ["steps with their own patterns", { a: HERE, b: { ...HERE, artifacts: ["out2"] } }],
])("accepts %s", (_, jobs) => {
  expect(warnings({ etl: { jobs } })).toEqual([]);
});

test("warns of a quiet need among several, also of an indirect one", () => {
  const needed = { orders: {}, poll: { jobs: { a: POLL } }, rates: { needs: ["poll"] } };

  const found = warnings({ ...needed, report: { needs: ["orders", "rates"] } });

  expect(found).toEqual([expect.stringContaining("report: it is skipped while rates has")]);
});

test.each([{ done_by: "07:00" }, { no_success_for: "26h" }])("%j reports empty runs", (alert) => {
  const jobs = { a: CARRY, b: { ...POLL, after: "a" } };

  const found = warnings({ a: {}, b: { jobs, alert }, c: { needs: ["a", "b"], alert } });

  expect(found).toEqual([]);
});

test.each<object>([
  { artifacts: ["dump.sql", "dump.log"] },
  { artifacts: ["*.sql"] },
  { artifacts: ["{a,b}.sql"] },
  { artifacts: ["./dump"] },
  { artifacts: ["dump.sql"], array: 3 },
])("warns that keep cannot see an empty file among %j", (a) => {
  const found = warnings({ etl: { keep: 7, jobs: { a } } });

  expect(found).toEqual([expect.stringContaining("keep: 7 deletes good runs")]);
});

test.each<[number | string, object]>([
  [7, { array: 3 }],
  [7, { artifacts: ["out/dump.sql.gz"] }],
  [7, { artifacts: ["out"], run: "./dump.sh; test $(wc -c <out/a) -gt 1000" }],
  [7, { artifacts: ["out"], run: "./dump.sh; [ -s out/a ]" }],
  ["90d", { artifacts: ["out"] }],
])("accepts keep: %p with %j", (keep, a) => {
  expect(warnings({ etl: { keep, jobs: { a } } })).toEqual([]);
});
