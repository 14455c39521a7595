import { expect, test } from "bun:test";
import { lintWarnings } from "./lint-warnings.ts";
import { parseSchedule } from "./schedule-document.ts";
import { needsAmong, scheduleErrors } from "./schedule-errors.ts";

const POLL = { empty_on_exit: 99 };
const CARRY = { carry: true, result: { from: "stdout" } };
const LIST = { result: { from: "stdout" } };
const ARRAY = { array: { items_from: "a" } };
const OUTPUTS = { here: "/data", outputs: "required" };
const optional = (job: string): object => ({ job, when: "not_failed" });

function findings(
  schedules: Record<string, Record<string, object | number | string>>,
): readonly string[] {
  const parsed = Object.entries(schedules).map(([name, fields]) => {
    const steps = Object.entries(fields["jobs"] ?? { a: {} });
    const jobs = Object.fromEntries(steps.map(([key, step]) => [key, { run: "true", ...step }]));
    const read = parseSchedule(name, { cron: "@daily", ...fields, jobs });
    if (!read.ok) throw new Error(JSON.stringify(read.error));
    return { ...read.value, ...read.value.alert };
  });
  return parsed.flatMap((one) => [
    ...scheduleErrors(one, needsAmong(parsed)).map(({ sentence }) => `${one.name}: ${sentence}`),
    ...lintWarnings(one),
  ]);
}

test.each<[string, object]>([
  ["in a, ordinary errors also exit with 1,", { a: { empty_on_exit: 1 } }],
  ["also exit with 127,", { a: { empty_on_exit: 127 } }],
  ["b is skipped whenever a is", { a: POLL, b: { after: [optional("a")] } }],
  [
    "whenever b and c are",
    { a: { result: "r" }, b: ARRAY, c: ARRAY, d: { after: ["b", "c"].map(optional) } },
  ],
  ["empty although a has worked", { a: { artifacts: ["x"] }, b: { ...POLL, after: "a" } }],
  ["empty although a has worked", { a: CARRY, b: { after: "a" }, c: { ...POLL, after: "b" } }],
  ["if b has nothing to do, the whole run is empty although a has", { a: {}, b: POLL }],
  [
    "although b has worked",
    { a: {}, b: { after: "a" }, c: { ...POLL, after: "a" }, d: { after: "c" } },
  ],
  [
    "NL_PREVIOUS_AT advances; to run c regardless",
    { a: { ...LIST, run: "x $NL_PREVIOUS_AT" }, b: ARRAY, c: { after: "b" } },
  ],
  ["if b has no items, c is skipped, but", { x: {}, a: LIST, b: ARRAY, c: { after: ["x", "b"] } }],
  [
    "if b has no items, c is skipped, but",
    { a: { ...LIST, artifacts: ["rows"] }, b: ARRAY, c: { after: ["a", "b"] } },
  ],
  ["the run succeeds without b", { a: POLL, b: { ...POLL, after: "a" }, c: { after: "b" } }],
  ["c is skipped and the run is empty", { a: POLL, b: POLL, c: { after: ["a", "b"] } }],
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
])("finds that %s", (text, jobs) => {
  expect(findings({ etl: { jobs } })).toEqual([expect.stringContaining(text)]);
});

test.each<[string, object]>([
  ["a poll before its load", { a: POLL, b: { ...CARRY, after: "a" } }],
  ["a poll after a step that keeps nothing", { a: {}, b: { ...POLL, after: "a" } }],
  ["an optional step next to a poll", { a: { allow_failure: true }, b: POLL }],
  [
    "a step that combines the elements of an array",
    { a: LIST, b: ARRAY, c: { after: ["a", "b"] } },
  ],
  [
    "a range with an optional array",
    { a: { ...LIST, run: "x $NL_PREVIOUS_AT" }, b: ARRAY, c: { after: ["a", optional("b")] } },
  ],
  ["parallel steps with outputs", { a: OUTPUTS, b: OUTPUTS, c: { ...CARRY, after: ["a", "b"] } }],
  ["a cursor with the files of a last step", { a: CARRY, b: { ...OUTPUTS, after: "a" } }],
  ["a cursor after a step without files", { a: { here: "/data" }, b: { ...CARRY, after: "a" } }],
  ["a cursor after a step in a sandbox", { a: { artifacts: ["x"] }, b: { ...CARRY, after: "a" } }],
  ["a poll with retries", { a: { ...POLL, retries: 2 } }],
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
])("accepts %s", (_, jobs) => {
  expect(findings({ etl: { jobs } })).toEqual([]);
});

test("finds a quiet need among several, also of an indirect one", () => {
  const needed = { orders: {}, poll: { jobs: { a: POLL } }, rates: { needs: ["poll"] } };

  const found = findings({ ...needed, report: { needs: ["orders", "rates"] } });

  expect(found).toEqual([
    expect.stringContaining("report: the schedule is skipped while rates has"),
  ]);
});

test.each([{ done_by: "07:00" }, { no_success_for: "26h" }])("%j reports empty runs", (alert) => {
  const jobs = { a: CARRY, b: { ...POLL, after: "a" } };
  const joined = { jobs: { a: POLL, b: POLL, c: { after: ["a", "b"] } }, alert };

  const found = findings({ a: joined, b: { jobs, alert }, c: { needs: ["a", "b"], alert } });

  expect(found).toEqual([]);
});

test("the check of a crontab's line is no poll", () => {
  const line = {
    jobs: { a: { entrypoint: ["/bin/sh", "start"], empty_on_exit: 197, retries: 2 } },
  };

  const texts = findings({ dump: line, rates: line, report: { needs: ["dump", "rates"] } });

  expect(texts).toEqual([]);
});
