import { expect, test } from "bun:test";
import { parseSchedule } from "../../schedules/documents/schedule-document.ts";

const STEP = { run: "true", result: "n.json", carry: true };
const DAILY = { cron: "@daily" };
const WEBHOOK = { webhook: { verify: "github", secret: "s" } };

test.each<[object, string]>([
  [{ ...DAILY, run: "true", carry: true }, "requires a result"],
  [{ ...DAILY, ...STEP, allow_failure: true }, "cannot be used with allow_failure"],
  [{ ...DAILY, ...STEP, array: { count: 3 } }, "cannot be used with array"],
  [{ ...DAILY, run: "true", empty_on_exit: 9, array: { count: 3 } }, "cannot be used with array"],
  [{ ...DAILY, jobs: { a: { run: "true" } }, finally: { b: STEP } }, "cannot be used in finally"],
  [{ ...DAILY, jobs: { a: STEP, b: STEP } }, "is already set on a"],
  [{ ...DAILY, ...STEP, overlap: "allow" }, "cannot be allow with carry"],
  [{ ...DAILY, ...STEP, ...WEBHOOK }, "cannot be used with carry"],
  [{ ...DAILY, run: "true", alert: { done_by: "25:00" } }, "must be a time of day"],
  [{ ...WEBHOOK, run: "true", alert: { done_by: "07:00" } }, "requires cron or every"],
])("rejects %j", (fields, message) => {
  expect(parseSchedule("load", fields)).toMatchObject({
    error: { message: expect.stringContaining(message) },
  });
});
