import { expect, test } from "bun:test";
import type { UnixMillis } from "../model/ids.ts";
import type { Message, ReportedJob } from "../platform/notifier.ts";
import { excerptJobs, mailOf } from "./mail-text.ts";
import type { Report } from "./report.ts";
import { sampleJob, sampleMessage } from "./testing/sample-message.ts";

const AT = Date.parse("2026-12-23T23:30:00Z") as UnixMillis;

const step = (name: string, change: Partial<ReportedJob> = {}): ReportedJob =>
  sampleJob({
    id: name,
    name,
    scheduled: { schedule: "etl", at: AT, timezone: "Europe/Paris" },
    flow: { id: "f", name: "etl", step: name, timedOut: false },
    flowState: "failed",
    ...change,
  });

const HELD = step("a", {
  state: "completed",
  flowState: "completed",
  run: {
    empty: false,
    cursorHeld: true,
    remarks: [{ kind: "empty-array", step: "b", message: "b was left out", remedy: "run it" }],
  },
});

const KILLED = { kind: "killed-processes", step: "b", message: "killed", remedy: "" } as const;

const alert = (state: "firing" | "resolved") =>
  ({ schedule: "etl", kind: "late", state, detail: "why", since: AT, day: "2026-12-24" }) as const;

const mail = (change: Partial<Report>) =>
  mailOf({
    ...sampleMessage("mailto:a@example.com", { jobs: [], output: 5, ...change }),
    dashboard: "https://nl",
    excerptByJob: new Map(change.jobs?.map(({ id }) => [id, `printed by ${id}`])),
    changesByJob: change.changesByJob ?? new Map(),
  });

test.each<[string, Partial<Message>]>([
  ["a completed; cursor held", { jobs: [HELD] }],
  [
    "a completed; empty run",
    { jobs: [{ ...HELD, run: { empty: true, cursorHeld: false, remarks: [] } }] },
  ],
  [
    "a completed",
    { jobs: [{ ...HELD, run: { empty: false, cursorHeld: false, remarks: [KILLED] } }] },
  ],
  ["load failed: exit code 1", { jobs: [step("load")] }],
  ["b, c failed; a completed", { jobs: [step("a", { state: "completed" }), step("b"), step("c")] }],
  ["flow failed; a completed", { jobs: [step("a", { state: "completed" })] }],
  ["a waits for approval: Go?", { jobs: [step("a", { question: "Go?", flowState: "running" })] }],
  ["alert (late): why", { alerts: [alert("firing")] }],
  ["alert (late); resolved (late)", { alerts: [alert("firing"), alert("resolved")] }],
  ["alert (late): why", { alerts: [alert("resolved"), alert("firing")] }],
  ["alert (late): worse", { alerts: [alert("firing"), { ...alert("firing"), detail: "worse" }] }],
])("the subject has the schedule, its local date and %j", (expected, change) => {
  expect(mail(change).subject).toBe(`dev: etl 2026-12-24: ${expected}`);
});

test("a summary has the detail of an alert, which can be that files were deleted", () => {
  const { text } = mail({ alerts: [alert("firing")], alreadyReported: [] });

  expect(text).toContain("etl 2026-12-24: alert (late): why\n");
});

test("a failure without recorded changes has no line about changes", () => {
  const { text } = mail({ jobs: [step("a")], changesByJob: new Map([["a", []]]) });

  expect(text).not.toContain("changed");
});

test("each failed step has its output", () => {
  const { text } = mail({ jobs: [step("a"), step("b")] });

  expect(text).toContain("output of a (a):\nprinted by a\n\noutput of b (b):\nprinted by b\n");
});

test("a step that fails often does not displace the output of another", () => {
  const frequent = Array.from({ length: 50 }, (_, i) => step("poll", { id: `${i}` }));

  const ids = excerptJobs([step("backup"), ...frequent]).map(({ id }) => id);

  expect(ids.slice(0, 3)).toEqual(["49", "backup", "48"]);
});

test("the body has the remarks of the run", () => {
  expect(mail({ jobs: [HELD] }).text).toContain("note: b was left out; run it");
});
