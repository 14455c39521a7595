import { expect, test } from "bun:test";
import { parseSchedule } from "./schedule-document.ts";

test.each<[object, string, string]>([
  [{ needs: "etl" }, "needs", "must be a list"],
  [{ needs: [] }, "cron", "is required"],
  [{ needs: ["etl"], timezone: "Europe/Paris" }, "timezone", "is taken from etl"],
  [{ cron: "@daily", except: ["2026-02-30"] }, "except", 'found "2026-02-30"'],
  [{ at: "2030-01-01 10:00", except: ["2030-01-01"] }, "except", "cannot be combined with at"],
  [{ webhook: { verify: "gitlab", secret: "s" } }, "webhook", 'found "gitlab"'],
  [{ webhook: { verify: "github" } }, "webhook", "and secret"],
])("rejects %j", (fields, field, message) => {
  expect(parseSchedule("report", { run: "true", ...fields })).toMatchObject({
    error: { field, message: expect.stringContaining(message) },
  });
});
