import { describe, expect, test } from "bun:test";
import { parseFlow } from "../../documents/flows/flow-document.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../model/schedule.ts";
import { parseSchedule } from "./schedule-document.ts";

const parsed = (input: unknown): ScheduleDefinition => {
  const result = parseSchedule("nightly", input);
  if (!result.ok) throw new Error(`${result.error.field}: ${result.error.message}`);
  return result.value;
};

/** `field: message; suggestion` */
function errorText(input: unknown): string {
  const result = parseSchedule("nightly", input);
  if (result.ok) return "";
  const { field, message, suggestion } = result.error;
  return `${field}: ${message}; ${suggestion}`;
}

describe("a schedule in a file", () => {
  test("is one job, named after it, with defaults for the rest", () => {
    const schedule = parsed({ cron: " 15  2 * * * ", run: "make", timeout: "2m" });

    expect(schedule).toMatchObject({
      ...SCHEDULE_DEFAULTS,
      name: "nightly",
      jitterMillis: 0,
      paused: null,
      when: { kind: "cron", cron: "15 2 * * *" },
      jobs: [{ name: "nightly", spec: { name: "nightly", timeoutMillis: 120_000 } }],
    });
  });

  test("has alert rules, also together with jobs", () => {
    const alert = { no_success_for: "26h", running_for: "2m", failing: true };

    const schedule = parsed({ every: "1d", alert, jobs: { build: { run: "make" } } });

    expect(schedule.alert).toEqual({
      noSuccessForMillis: 93_600_000,
      runningForMillis: 120_000,
      alertFailing: true,
    });
  });

  test.each([
    ["26h", "alert: must be a mapping"],
    [{ late: "1h" }, "alert.late: is not a field of alert; fields: no_success_for, running_for"],
    [{ failing: "once" }, "alert.failing: must be true, false or a number"],
    [{ failing: 0 }, "alert.failing: must be true, false or a number"],
    [{ running_for: "0s" }, "alert.running_for: must be from 1s to 400d"],
    [{ no_success_for: "soon" }, "alert.no_success_for: "],
  ])("rejects alert: %j", (alert, message) => {
    expect(errorText({ every: "1d", run: "make", alert })).toStartWith(message);
  });

  test("may have several jobs, and three kinds of timing", () => {
    const jobs = { build: { run: "make" }, check: { name: "lint", run: "make check" } };
    const several = parsed({ every: "10m", overlap: "queue", catch_up: 5, jitter: "1m", jobs });
    const once = parsed({ at: "2026-12-24 18:00", timezone: "Europe/Paris", run: "true" });

    expect(several.jobs.map(({ name, spec }) => [name, spec.name])).toEqual([
      ["build", "build"],
      ["check", "lint"],
    ]);
    expect(several).toMatchObject({ overlap: "queue", catchUpMax: 5, jitterMillis: 60_000 });
    expect(once.when).toEqual({ kind: "at", at: Date.parse("2026-12-24T17:00Z") as never });
  });

  test.each([
    [{ cron: "0 25 * * *" }, 'cron: "25" is not a valid hour (0 to 23); for example'],
    [{ cron: "0 60 * * * *" }, "cron has five"],
    [{ cron: "0 2 * * MOM" }, 'did you mean "0 2 * * MON"?'],
    [{ cron: "CRON_TZ=Asia/Tokyo 0 2 * * *" }, 'timezone: Asia/Tokyo, and cron: "0 2 * * *"'],
    [{ cron: "@every 5m" }, "every: 5m, without cron"],
    [{ cron: "*/90 * * * *" }, "every: 90m, without cron"],
    [{ cron: "@dayly" }, 'did you mean "@daily"?'],
    [{ cron: "0 0 30 2 *" }, 'cron: "0 0 30 2 *" never matches a date'],
    [{ cron: "@daily", timezone: "Paris" }, "did you mean Europe/Paris?"],
    [{ cron: "@daily", timezone: "Europe/Pari" }, "did you mean Europe/Paris?"],
    [{ cron: "@daily", every: "1h" }, "cron: cannot be combined with every"],
    [{}, "cron: is required"],
    [{ cron: 15 }, "cron: must be a quoted expression"],
    [{ every: "5" }, "every: needs a unit"],
    [{ every: "10ms" }, "every: must be from 1s to 366d"],
    [{ cron: "2:15" }, 'cron: "2:15" is not a cron expression; did you mean "15 2 * * *"?'],
    [{ at: "2:15" }, 'at: "2:15" is not a valid time; to run daily, use cron: "15 2 * * *"'],
    [{ cron: "@daily", paused: "yes" }, "paused: must be one of true, false"],
    [{ at: "2026-02-30 10:00" }, 'at: "2026-02-30 10:00" is not a valid time'],
    [{ cron: "@daily", overlap: "skipp" }, "did you mean skip?"],
    [{ cron: "@daily", catch_up: "last" }, "catch_up: must be one of latest, all, none"],
    [{ cron: "@daily", catch_up: 101 }, "catch_up: must be at most 100"],
    [{ cron: "*/5 * * * *", jitter: "5m" }, "jitter: must be shorter"],
    [
      { cron: "@daily", timezon: "UTC" },
      "timezon: is not a field of a schedule; did you mean time",
    ],
    [{ cron: "@daily", comand: ["true"] }, "did you mean command?"],
    [{ cron: "@daily", timeout: "2" }, "timeout: needs a unit"],
    [{ cron: "@daily", jobs: { a: { run: "true" } } }, "run: cannot be combined with jobs"],
  ])("%j is rejected with a hint", (fields, sentence) => {
    expect(errorText({ run: "true", ...fields })).toContain(sentence);
  });

  test("names the invalid field of the job", () => {
    const wrong = { cron: "@daily", jobs: { build: { run: "make", timeout: 5 } } };

    expect(errorText(wrong)).toStartWith("jobs.build.timeout: ");
  });
});

describe("a schedule-level notify", () => {
  const targets = [{ to: "command", when: "failure", secret: "" }];

  test("applies to each job that has none of its own", () => {
    const jobs = { build: { run: "make" }, check: { run: "true", notify: [] } };

    const both = parsed({ cron: "@daily", notify: "command", jobs }).jobs;
    const flow = parseFlow({ notify: "command", jobs });

    expect(both.map(({ spec }) => spec.notify)).toEqual([targets, []] as never);
    expect(flow).toMatchObject({ ok: true, value: { jobs: both } });
  });

  test("is reported at its own path when it is invalid", () => {
    const jobs = { build: { run: "make" } };

    expect(errorText({ cron: "@daily", notify: "nobody", jobs })).toStartWith("notify: ");
    expect(errorText({ cron: "@daily", image: "a", jobs })).toContain(
      "set it in defaults, or in each job",
    );
  });
});
