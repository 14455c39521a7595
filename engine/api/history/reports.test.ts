import { describe, expect, test } from "bun:test";
import { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { scheduleRuns } from "../../schedules/api/history/schedule-runs.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import type { AttemptReport } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, reportOf, START, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { submitSteps, type TestFlow } from "../../state/testing/test-flow.ts";
import { minute, putNightly, TestSchedule } from "../../state/testing/test-schedule.ts";
import { jobMatcher } from "../jobs/job-matcher.ts";
import { jobSummaryMessage } from "../jobs/job-message.ts";
import { history } from "./job-history.ts";
import { overview } from "./overview.ts";
import type { Sliced } from "./slices.ts";
import { flowTimeline, periodTimeline } from "./timeline.ts";

const MIB = 1024 ** 2;
const RETRY = { retries: { ...specWith().retries, count: 1 } };
const after = (...jobs: string[]) => ({
  after: jobs.map((job) => ({ job, when: "success" as const })),
});

function whole<T>(work: Sliced<T>): T {
  for (;;) {
    const slice = work.next();
    if (slice.done === true) return slice.value;
  }
}

const newCluster = () => new TestCluster({ nodes: 2 });

type Try = Partial<AttemptReport> & { wait?: number; seconds: number; node?: number };

function attempt(
  cluster: TestCluster,
  number: number,
  { wait = 0, seconds, node = 1, ...end }: Try,
) {
  cluster.wait(wait * 1_000);
  cluster.assign(number, node);
  const startedAt = cluster.now;
  cluster.wait(seconds * 1_000);
  cluster.report(number, {
    end: "exited",
    exitCode: 0,
    startedAt,
    finishedAt: cluster.now,
    ...end,
  });
}

function run(cluster: TestCluster, spec: Partial<JobSpec>, ...tries: Try[]): void {
  const number = cluster.state.jobs.size + 1;
  cluster.submit(number, spec);
  for (const one of tries) attempt(cluster, number, one);
}

const historyOf = ({ state }: TestCluster, name: string, since = 0) =>
  whole(history(state, { name, since, until: Number.POSITIVE_INFINITY, limit: 0 }));

/** extract (10 s), then slow (waits 5 s, runs 30 s) next to fast (10 s), then load and clean. */
function diamond(cluster: TestCluster): TestFlow {
  const flow = submitSteps(cluster, job(900), {
    extract: {},
    slow: after("extract"),
    fast: after("extract"),
    load: after("slow", "fast"),
    alert: { after: [{ job: "load", when: "failure" }] },
    clean: { isFinally: true },
  });
  const times = {
    extract: [0, 10],
    fast: [10, 20],
    slow: [15, 45],
    load: [45, 50],
    clean: [50, 52],
  };
  for (const [step, [from = 0, to = 0]] of Object.entries(times)) {
    flow.start(step);
    cluster.wait(START + to * 1_000 - cluster.now);
    const startedAt = (START + from * 1_000) as typeof START;
    const end = { end: "exited", exitCode: 0, startedAt, finishedAt: cluster.now } as const;
    const reports = cluster.state.attemptsOf(flow.idOf(step)).map((one) => reportOf(one, end));
    cluster.run({ kind: "report-attempts", reports });
  }
  return flow;
}

describe("history", () => {
  test("counts outcomes, retries, durations and waits, and leaves unmeasured use unknown", () => {
    const cluster = newCluster();
    run(cluster, {}, { seconds: 10, wait: 1 });
    run(cluster, {}, { seconds: 90, wait: 2, exitCode: 1 });
    run(cluster, RETRY, { seconds: 1, wait: 7, exitCode: 1 }, { seconds: 20, wait: 60 });
    run(cluster, {}, { seconds: 30, wait: 3 });
    run(cluster, {});
    run(cluster, { name: "other" }, { seconds: 500 });

    const { jobs } = historyOf(cluster, "test");

    expect(jobs).toMatchObject([
      { runs: 4, completed: 3, failed: 1, unfinished: 1, retries: 1, flaky: 1 },
    ]);
    expect(jobs).toMatchObject([{ usualMillis: 20_000, worstMillis: 90_000, worstId: job(2) }]);
    expect(jobs).toMatchObject([{ usualWaitMillis: 2_000, worstWaitMillis: 7_000 }]);
    expect(jobs).toMatchObject([
      {
        peakMemoryBytes: undefined,
        suggestedMemoryBytes: undefined,
        suggestedCpuMillis: undefined,
      },
    ]);
    expect(historyOf(cluster, "test", START + 1).runs).toBe(3);
  });

  test.each<[string, Try, number, number]>([
    ["with headroom", { seconds: 10, peakMemoryBytes: 100 * MIB, cpuTimeMillis: 2_000 }, 128, 300],
    [
      "above a limit that killed or throttled the job",
      {
        seconds: 10,
        end: "oom-killed",
        exitCode: 137,
        cpuTimeMillis: 5_000,
        throttledMillis: 5_000,
      },
      512,
      1_000,
    ],
  ])("suggests limits %s", (_, one, mebibytes, suggestedCpuMillis) => {
    const cluster = newCluster();
    run(cluster, {}, one);

    expect(historyOf(cluster, "test").jobs).toMatchObject([
      { suggestedMemoryBytes: mebibytes * MIB, suggestedCpuMillis },
    ]);
  });

  test("suggests no limits for a job that has none", () => {
    const cluster = new TestCluster({ nodes: 2 });
    run(cluster, { here: "/srv" }, { seconds: 10, peakMemoryBytes: MIB, cpuTimeMillis: 2_000 });

    expect(historyOf(cluster, "test").jobs).toMatchObject([
      { peakMemoryBytes: MIB, suggestedMemoryBytes: undefined, suggestedCpuMillis: undefined },
    ]);
  });

  test("keeps the jobs of different users apart", () => {
    const cluster = newCluster();
    run(cluster, {}, { seconds: 10 });
    const jobs = [{ jobId: job(2), spec: encodeSpec(specWith()) }];
    cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });
    attempt(cluster, 2, { seconds: 99 });

    expect(historyOf(cluster, "test").jobs).toMatchObject([
      { principal: "user/bob", usualMillis: 99_000 },
      { principal: "user/alice", usualMillis: 10_000 },
    ]);
  });

  test("ranks the slowest, the most failing and the flaky names", () => {
    const cluster = newCluster();
    run(cluster, { name: "slow" }, { seconds: 100 });
    run(cluster, { name: "broken" }, { seconds: 1, exitCode: 1 });
    run(
      cluster,
      { name: "flaky", ...RETRY },
      { seconds: 1, exitCode: 1 },
      { seconds: 5, wait: 60 },
    );

    const { slowest, mostFailing, flaky } = historyOf(cluster, "");

    const names = [slowest, mostFailing, flaky].map((list) => list.map(({ name }) => name));
    expect(names).toEqual([["slow", "flaky", "broken"], ["broken"], ["flaky"]]);
  });

  test("of a flow has its duration and the steps that ran, whose waits exclude dependencies", () => {
    const cluster = newCluster();
    diamond(cluster);

    const { flows, jobs } = historyOf(cluster, "test");

    expect(flows).toMatchObject([{ completed: 1, usualMillis: 52_000 }]);
    const waits = Object.fromEntries(jobs.map((one) => [one.name, one.usualWaitMillis]));
    expect(waits).toEqual({ extract: 0, slow: 5_000, fast: 0, load: 0, clean: 0 });
  });
});

describe("the timeline", () => {
  test("of a flow follows the dependencies that ended last, through skipped and finally steps", () => {
    const cluster = newCluster();
    const flow = diamond(cluster);
    cluster.wait(3_600_000);

    const timeline = whole(flowTimeline(cluster.state, flow.record, cluster.now));

    expect(timeline.criticalPath).toEqual(["extract", "slow", "load", "clean"]);
    expect(timeline.until - timeline.since).toBe(52_000);
    expect(timeline.rows.find(({ name }) => name === "alert")).toMatchObject({
      state: "skipped",
      spans: [],
    });
  });

  function retried(): TestCluster {
    const cluster = newCluster();
    run(cluster, RETRY, { wait: 10, seconds: 15, exitCode: 1 }, { wait: 5, seconds: 10, node: 2 });
    run(cluster, { name: "short" }, { seconds: 1 });
    return cluster;
  }

  test("of a period has the peaks of all nodes together, however coarse its chart is", () => {
    const cluster = newCluster();
    const resources = { ...specWith().resources, cpuMillis: 300, memoryBytes: 64 * MIB };
    for (const number of [1, 2, 3]) cluster.submit(number, { resources });
    attempt(cluster, 1, { wait: 60, seconds: 60 });
    const startedAt = cluster.now;
    cluster.assign(2, 2);
    attempt(cluster, 3, { seconds: 60 });
    cluster.report(2, { end: "exited", exitCode: 0, startedAt, finishedAt: cluster.now });
    const week = { since: START, until: START + 7 * 86_400_000, now: cluster.now };

    const { peaks } = whole(
      periodTimeline(cluster.state, { ...week, limit: 1, buckets: 1, name: "", nodeId: "" }),
    );

    expect(peaks).toEqual({
      intervalMillis: 60_000,
      highest: [
        { of: "waiting", value: 3, at: START },
        { of: "running", value: 2, at: startedAt },
        { of: "cpuMillis", value: 600, at: startedAt },
        { of: "memoryBytes", value: 128 * MIB, at: startedAt },
      ],
    });
  });

  test("of a period has the load of all jobs, and rows for the longest", () => {
    const { state, now } = retried();
    const period = { since: START + 5_000, until: START + 45_000, now };

    const timeline = whole(
      periodTimeline(state, { ...period, limit: 1, buckets: 4, name: "", nodeId: "" }),
    );

    expect(timeline).toMatchObject({
      total: 2,
      waiting: [0.5, 0, 0.5, 0],
      nodes: [
        { nodeId: "n1", running: [0.5, 1, 0, 0.1] },
        { nodeId: "n2", running: [0, 0, 0.5, 0.5] },
      ],
    });
    const spans = timeline.rows.flatMap((row) => row.spans);
    expect(spans.map(({ kind, to, failed }) => [kind, (to - START) / 1_000, failed])).toEqual([
      ["waiting", 10, false],
      ["running", 25, true],
      ["waiting", 30, false],
      ["running", 40, false],
    ]);
  });

  test.each<[number, Partial<ListJobsRequest>, boolean]>([
    [-1, {}, false],
    [5, { states: ["pending"] }, true],
    [5, { states: ["running"] }, false],
    [12, { states: ["running"], nodeId: "n1" }, true],
    [12, { nodeId: "n2" }, false],
    [27, { states: ["pending"] }, true],
    [35, { states: ["completed"], nodeId: "n2" }, true],
    [40, {}, false],
  ])("a list for second %d with %j has the retried job: %p", (second, filter, isListed) => {
    const cluster = retried();
    const request = ListJobsRequest.fromPartial({ ...filter, activeAt: START + second * 1_000 });

    expect(jobMatcher(cluster.state, request, () => true)(cluster.job(1))).toBe(isListed);
  });
});

test("the overview lists failed, running, overdue and long-waiting jobs, and late schedules", () => {
  const cluster = new TestSchedule();
  run(cluster, { name: "old" }, { seconds: 1, exitCode: 1 });
  cluster.wait(1_000);
  const since = cluster.now;
  for (let i = 0; i < 3; i++) run(cluster, {}, { seconds: 10 });
  run(cluster, { name: "broken" }, { seconds: 1, exitCode: 1 });
  cluster.start(6);
  cluster.start(7, { name: "first-run" });
  cluster.submit(8);
  cluster.submit(9, after(job(6)));
  cluster.wait(600_000);
  const { state, now: until } = cluster;

  const answer = whole(
    overview(state, { since, until, limit: 0, buckets: 2 }, (one) => jobSummaryMessage(one, state)),
  );

  expect(answer).toMatchObject({
    failed: [{ id: job(5) }],
    runningTotal: 2,
    overdue: [{ job: { id: job(6) }, usualMillis: 10_000 }],
    waiting: [{ job: { id: job(8) }, since: until - 600_000 }],
    lateSchedules: [{ schedule: "nightly", kind: "overdue" }],
    buckets: [
      { submitted: 8, completed: 3, failed: 1 },
      { submitted: 0, running: 2, waiting: 1 },
    ],
  });
});

test("a schedule that has just inherited its times is not late before the first of them", () => {
  const cluster = new TestSchedule({ when: { kind: "cron", cron: "@yearly" } }, V1_LEVEL);
  cluster.run({ ...putNightly({ needs: ["nightly"], when: { kind: "none" } }), name: "report" });
  cluster.wait(600_000);
  const { state, now: until } = cluster;

  const { lateSchedules } = whole(
    overview(state, { since: 0, until, limit: 0, buckets: 1 }, (one) =>
      jobSummaryMessage(one, state),
    ),
  );

  expect(state.records(SCHEDULE).get("report")).toMatchObject({ inheritsTimes: true });
  expect(lateSchedules.map(({ schedule }) => schedule)).not.toContain("report");
});

test("the runs of a schedule have the state and duration of each step", () => {
  const cluster = new TestSchedule();
  cluster.wait(60_000);
  cluster.fire(1);
  cluster.wait(60_000);
  cluster.fire(2);
  attempt(cluster, 1, { seconds: 7, exitCode: 1 });

  const grid = whole(
    scheduleRuns(cluster.state, cluster.schedule, { limit: 0, before: 0, now: cluster.now }),
  );

  expect(grid).toMatchObject({
    steps: ["build"],
    runs: [
      {
        scheduledAt: minute(1),
        state: "failed",
        steps: [{ name: "build", durationMillis: 7_000 }],
      },
      { scheduledAt: minute(2), outcome: "skipped", state: "", durationMillis: undefined },
    ],
  });
});
