import { describe, expect, test } from "bun:test";
import { parseSchedule } from "../../schedules/documents/schedule-document.ts";
import { parseFlow } from "./flow-document.ts";

const JOB = { run: "true" };

describe.each([
  ["a flow", (fields: object) => parseFlow(fields)],
  ["a schedule", (fields: object) => parseSchedule("etl", { every: "1h", ...fields })],
])("%s with jobs", (_, parse) => {
  test("has finally steps, and a timeout that is not that of each job", () => {
    const parsed = parse({ jobs: { work: JOB }, finally: { cleanup: JOB }, timeout: "3h" });

    const limits = { flowTimeoutMillis: 3 * 3_600_000, timeoutMillis: 3_600_000 };
    expect(parsed.ok && parsed.value.jobs).toMatchObject([
      { name: "work", spec: { ...limits, isFinally: false } },
      { name: "cleanup", spec: { ...limits, isFinally: true } },
    ]);
  });

  test("passes notify to a step with allow_failure, which may be the one that times out", () => {
    const jobs = { work: JOB, stats: { ...JOB, allow_failure: true } };

    const parsed = parse({ jobs, notify: "command" });

    expect(parsed.ok && parsed.value.jobs.map(({ spec }) => spec.notify.length)).toEqual([1, 1]);
  });

  test.each([
    [{ finally: { work: JOB } }, "finally.work"],
    [{ finally: { cleanup: { ...JOB, retries: "x" } } }, "finally.cleanup.retries"],
    [{ finally: [] }, "finally"],
    [{ timeout: "0s" }, "timeout"],
    [{ timeout: "soon" }, "timeout"],
  ])("rejects %j", (fields, field) => {
    expect(parse({ jobs: { work: JOB }, ...fields })).toMatchObject({ error: { field } });
  });
});

test("a schedule with a single job rejects finally", () => {
  const parsed = parseSchedule("etl", { every: "1h", ...JOB, finally: { cleanup: JOB } });

  expect(parsed).toMatchObject({ error: { field: "finally", message: "requires jobs" } });
});
