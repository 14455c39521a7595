import { expect, test } from "bun:test";
import type { JobSpec } from "../../model/job-spec.ts";
import { RecordedSchedule } from "../../state/testing/recorded-schedule.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { minute } from "../../state/testing/test-schedule.ts";
import { jobSummaryMessage } from "../jobs/job-message.ts";
import { attention } from "./attention.ts";
import { DAY_MILLIS } from "./period.ts";

function attentionOf({ state, now }: RecordedSchedule, limit = 0) {
  const work = attention(state, { limit, now }, (one) => jobSummaryMessage(one, state));
  for (;;) {
    const slice = work.next();
    if (slice.done === true) return slice.value;
  }
}

const failedIds = (cluster: RecordedSchedule): readonly string[] =>
  attentionOf(cluster).jobs.map(({ id }) => id);

/** Submits a job in the minute of its number, and ends it. */
function runJob(
  cluster: RecordedSchedule,
  number: number,
  exitCode: number,
  spec: Partial<JobSpec>,
): void {
  cluster.now = minute(number);
  cluster.submit(number, spec);
  cluster.exit(number, exitCode);
}

test("a failed schedule is listed once, with the job that shows why", () => {
  const cluster = new RecordedSchedule();
  for (const number of [1, 2]) {
    cluster.fire(number);
    cluster.exit(number, 3);
  }

  const { schedules, schedulesTotal, jobs } = attentionOf(cluster);

  expect(schedules).toMatchObject([
    { name: "nightly", state: "failed", job: { id: job(2), exitCode: 3 } },
  ]);
  expect([schedulesTotal, jobs]).toEqual([1, []]);
});

test.each<[string, (cluster: RecordedSchedule) => void]>([
  ["a later run", (cluster) => cluster.pass(2)],
  ["a backfill", (cluster) => cluster.backfill(1, 101)],
  ["its removal", (cluster) => cluster.removeSchedule()],
])("%s ends the failure of a schedule", (_, end) => {
  const cluster = new RecordedSchedule();
  cluster.fire(1);
  cluster.exit(1, 3);

  end(cluster);

  expect(attentionOf(cluster)).toMatchObject({ schedules: [], jobs: [] });
});

test("a later run also ends the failure of a run that started hours late", () => {
  const cluster = new RecordedSchedule();
  cluster.now = minute(200);
  cluster.fire(1);
  cluster.exit(1, 3);

  cluster.pass(2);

  expect(attentionOf(cluster)).toMatchObject({ schedules: [], jobs: [] });
});

test("the failed day of a backfill stays listed while its schedule is well", () => {
  const cluster = new RecordedSchedule();
  cluster.pass(1);
  cluster.pass(2);

  cluster.backfill(1, 201, 3);

  expect(attentionOf(cluster)).toMatchObject({ schedules: [], jobs: [{ id: job(201) }] });
});

const [BUILD, SCRIPT] = [
  { name: "build", command: ["make", "a"] },
  { name: "sh", command: ["sh", "-c", "a"] },
];
const copying = (text: string) => ({
  files: [{ path: "/work/in", content: btoa(text), executable: false }],
});
const mounting = (source: string) => ({ volumes: [{ source, target: "/in", readOnly: true }] });

test.each([
  ["its success with a longer timeout", BUILD, { ...BUILD, timeoutMillis: 9_000_000 }, 0, []],
  ["the success of its name for another file", BUILD, { ...BUILD, command: ["make", "b"] }, 0, [1]],
  ["its success with other variables", SCRIPT, { ...SCRIPT, env: { CUSTOMER: "b" } }, 0, [1]],
  ["its success with another copied file", copying("a"), copying("b"), 0, [1]],
  ["its success with another volume", mounting("/a"), mounting("/b"), 0, [1]],
  ["a newer failure of its name", BUILD, BUILD, 1, [2]],
  ["the success of another name", BUILD, { ...BUILD, name: "lint" }, 0, [1]],
  ["the success of its command", SCRIPT, SCRIPT, 0, []],
  ["the success of another unnamed job", SCRIPT, { ...SCRIPT, command: ["sh", "-c", "b"] }, 0, [1]],
])("what is listed of a failed job after %s", (_, first, second, exitCode, listed) => {
  const cluster = new RecordedSchedule();

  runJob(cluster, 1, 1, first);
  runJob(cluster, 2, exitCode, second);

  expect(failedIds(cluster)).toEqual(listed.map(job));
});

test.each([
  ["4:1:whole", []],
  ["4:2:whole", [1]],
])("what is listed of a failed job after its success with the input %s", (later, listed) => {
  const cluster = new RecordedSchedule();

  for (const [number, receivedInput] of [
    [1, "4:1:whole"],
    [2, later],
  ] as const) {
    cluster.now = minute(number);
    cluster.start(number, { interactive: true, once: true });
    cluster.report(number, { end: "exited", exitCode: 2 - number, receivedInput });
  }

  expect(failedIds(cluster)).toEqual(listed.map(job));
});

test("the jobs of one batch end none of each other's failures, and all are counted", () => {
  const cluster = new RecordedSchedule();
  for (const number of [1, 2, 3]) cluster.submit(number, BUILD);
  for (const number of [1, 2, 3]) {
    cluster.now = minute(number);
    cluster.exit(number, number === 3 ? 0 : 1);
  }

  expect(attentionOf(cluster, 1)).toMatchObject({ jobs: [{ id: job(2) }], jobsTotal: 2 });
});

test("a rerun, a day or allow_failure takes a job off the list", () => {
  const cluster = new RecordedSchedule();
  runJob(cluster, 1, 1, BUILD);
  runJob(cluster, 2, 1, SCRIPT);
  runJob(cluster, 3, 1, { name: "optional", allowFailure: true });

  cluster.rerun(job(1), 101);
  const afterRerun = failedIds(cluster);
  cluster.now = minute(2 + DAY_MILLIS / 60_000);

  expect([afterRerun, failedIds(cluster)]).toEqual([[job(2)], []]);
});

test("a paused schedule is listed, but is no problem", () => {
  const cluster = new RecordedSchedule();

  cluster.run({ kind: "pause-schedule", name: "nightly", paused: true, mayChangeAny: true });

  expect(attentionOf(cluster)).toMatchObject({
    schedules: [{ name: "nightly", state: "paused" }],
    schedulesTotal: 0,
    pausedTotal: 1,
  });
});
