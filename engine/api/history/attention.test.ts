import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { scheduleMessage } from "../../schedules/api/schedule-message.ts";
import { RecordedSchedule } from "../../state/testing/recorded-schedule.ts";
import { job, specWith } from "../../state/testing/test-cluster.ts";
import { minute } from "../../state/testing/test-schedule.ts";
import { jobSummaryMessage } from "../jobs/job-message.ts";
import { RerunCluster } from "../reruns/testing/rerun-cluster.ts";
import { attention } from "./attention.ts";
import { DAY_MILLIS } from "./period.ts";

function attentionOf({ state }: Pick<RecordedSchedule, "state">, limit = 0) {
  const work = attention(state, { limit }, (one) => jobSummaryMessage(one, state));
  for (;;) {
    const slice = work.next();
    if (slice.done === true) return slice.value;
  }
}

const failedIds = (cluster: Pick<RecordedSchedule, "state">): readonly string[] =>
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

test("the failed day of a backfill is listed, and fails its schedule, until it is repaired", () => {
  const cluster = new RecordedSchedule();
  cluster.pass(1);
  cluster.pass(2);

  const states = () => {
    const { state, stateReason, backfill } = scheduleMessage(
      cluster.schedule,
      cluster.state,
      "names",
    );
    return [failedIds(cluster), state, stateReason, backfill?.state];
  };

  cluster.backfill(1, 201, 3);
  cluster.pass(3);
  const failed = states();
  cluster.rerun(job(201), 202);
  cluster.exit(202, 0);

  expect(failed).toEqual([[job(201)], "failed", "backfill of 1970-01-01", "failed"]);
  expect(states()).toEqual([[], "completed", undefined, "completed"]);
});

const [BUILD, SCRIPT] = [
  { name: "build", command: ["make", "a"] },
  { name: "sh", command: ["sh", "-c", "a"] },
];
const STEPS = [
  specWith({ name: "a" }),
  specWith({ name: "b" }),
  specWith({ name: "load", after: ["a", "b"].map((step) => ({ job: step, when: "success" })) }),
];
const copying = (text: string) => ({
  files: [{ path: "/work/in", content: btoa(text), executable: false }],
});
const reading = (name: string) => ({ secrets: [{ name, variable: "KEY" }] });
const uploading = (digit: string) => ({ upload: digit.repeat(64) });
const mounting = (source: string) => ({ volumes: [{ source, target: "/in", readOnly: true }] });

test.each([
  ["its success with a longer timeout", BUILD, { ...BUILD, timeoutMillis: 9_000_000 }, 0, []],
  ["the success of its name for another file", BUILD, { ...BUILD, command: ["make", "b"] }, 0, [1]],
  ["its success with other variables", SCRIPT, { ...SCRIPT, env: { CUSTOMER: "b" } }, 0, [1]],
  ["its success with another copied file", copying("a"), copying("b"), 0, [1]],
  ["its success with another volume", mounting("/a"), mounting("/b"), 0, [1]],
  ["its success with another image", { image: "a" }, { image: "b" }, 0, [1]],
  ["its success with another secret", reading("a"), reading("b"), 0, [1]],
  ["its success with the same secret", reading("a"), reading("a"), 0, []],
  ["its success with another upload", uploading("a"), uploading("b"), 0, [1]],
  ["its success with the same upload", uploading("a"), uploading("a"), 0, []],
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

test("only a rerun that has completed takes a job off the list, and allow_failure keeps it off", () => {
  const cluster = new RecordedSchedule();
  runJob(cluster, 1, 1, BUILD);
  runJob(cluster, 2, 1, { name: "optional", allowFailure: true });
  const changes = [
    () => runJob(cluster, 2 * (DAY_MILLIS / 60_000), 0, SCRIPT),
    () => cluster.rerun(job(1), 101),
    () => cluster.run({ kind: "cancel-job", jobId: job(101) }),
    () => [cluster.rerun(job(101), 102), cluster.exit(102, 1)],
    () => [cluster.rerun(job(102), 103), cluster.exit(103, 0)],
    () => cluster.rerun(job(103), 104),
  ];

  const lists = changes.map((change) => {
    change();
    return failedIds(cluster);
  });

  expect(lists).toEqual([[1], [1], [1], [102], [], []].map((numbers) => numbers.map(job)));
});

test("a failure that a terminal has shown is not listed, and hides no earlier one", () => {
  const cluster = new RecordedSchedule();
  runJob(cluster, 1, 1, BUILD);
  runJob(cluster, 2, 1, BUILD);

  cluster.run({ kind: "drop-dead-letters", jobIds: [job(2)], isAcknowledged: true });

  expect(failedIds(cluster)).toEqual([job(1)]);
});

test("a job that a failure has kept from running is listed once that failure is repaired", () => {
  const cluster = new RecordedSchedule();
  cluster.submit(1, BUILD);
  cluster.submit(2, { after: [{ job: job(1), when: "success" }] });
  cluster.exit(1, 1);
  const before = failedIds(cluster);

  cluster.rerun(job(1), 101);
  cluster.exit(101, 0);

  expect([before, failedIds(cluster)]).toEqual([[job(1)], [job(2)]]);
});

test.each<[string, (cluster: RerunCluster) => unknown]>([
  ["the rerun of what has not completed", (cluster) => cluster.rerun({ onlyFailed: true })],
  ["a full rerun", (cluster) => cluster.rerun({})],
  ["the same flow", (cluster) => cluster.submitFile(STEPS)],
])("a flow is listed once, until %s completes it", (_, repair) => {
  const cluster = new RerunCluster(FEATURE_LEVEL);
  const listed = () => attentionOf(cluster).jobs.map(({ spec }) => spec?.name);
  cluster.submitFile(STEPS);
  cluster.runJobs((name) => name !== "load/0");
  const lists = [listed()];
  for (const onlyStep of ["a", "b"]) {
    cluster.rerun({ onlyStep });
    cluster.runJobs();
    lists.push(listed());
  }

  cluster.now = minute(1);
  repair(cluster);
  cluster.runJobs();

  expect([...lists, listed()]).toEqual([["a"], ["b"], ["load"], []]);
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
