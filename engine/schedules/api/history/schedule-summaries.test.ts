import { expect, test } from "bun:test";
import { overview } from "../../../api/history/overview.ts";
import type { Sliced } from "../../../api/history/slices.ts";
import { RecordedSchedule } from "../../../state/testing/recorded-schedule.ts";
import { job, node } from "../../../state/testing/test-cluster.ts";
import { minute, putNightly, scheduledJob } from "../../../state/testing/test-schedule.ts";
import { scheduleSummaries } from "./schedule-summaries.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];

function whole<T>(work: Sliced<T>): T {
  for (;;) {
    const slice = work.next();
    if (slice.done === true) return slice.value;
  }
}

const summariesOf = ({ state }: RecordedSchedule, now: number, search = "", status = "") =>
  whole(scheduleSummaries(state, { now, limit: 0, search, status }));

const statusOf = (cluster: RecordedSchedule, now: number): string => {
  const { status, detail } = summariesOf(cluster, now).summaries[0] ?? {};
  return `${status}: ${detail}`;
};

/** What becomes of one time, and the state that its mark must then have. */
const FATES: Readonly<
  Record<string, readonly [string, (cluster: RecordedSchedule, n: number) => void]>
> = {
  succeeds: ["completed", (cluster, n) => cluster.exit(n)],
  fails: ["failed", (cluster, n) => cluster.exit(n, 1)],
  "is repaired": ["repaired", (cluster, n) => rerun(cluster, n, 1, 0)],
  "fails again": ["failed", (cluster, n) => rerun(cluster, n, 1, 1)],
  "is repeated": ["completed", (cluster, n) => rerun(cluster, n, 0, 0)],
  "fails when repeated": ["failed", (cluster, n) => rerun(cluster, n, 0, 1)],
  "is backfilled": [
    "repaired",
    (cluster, n) => {
      cluster.exit(n, 1);
      cluster.backfill(n, 100 + n);
    },
  ],
};

function rerun(cluster: RecordedSchedule, number: number, ...exitCodes: [number, number]): void {
  cluster.exit(number, exitCodes[0]);
  cluster.rerun(job(number), 100 + number);
  cluster.exit(100 + number, exitCodes[1]);
}

const PAIRS = Object.keys(FATES).flatMap((a) => Object.keys(FATES).map((b) => [a, b]));

test.each(PAIRS)("all parts agree on a run that %s, and a next one that %s", (...fates) => {
  const cluster = new RecordedSchedule();
  const states = fates.map((fate, at) => {
    const [state = "", live] = FATES[fate] ?? [];
    cluster.fire(at + 1);
    live?.(cluster, at + 1);
    return state;
  });
  const now = minute(2) + 1;

  const { summaries, counts } = summariesOf(cluster, now);
  const jobs = whole(
    overview(cluster.state, { since: 0, until: now, limit: 0, buckets: 1 }, () => undefined),
  );

  const count = (state: string): number => states.filter((one) => one === state).length;
  const worst = ["failed", "repaired", "completed"].find((state) => count(state) > 0);
  const status = worst === "failed" && states[1] !== "failed" ? "recovered" : worst;
  expect(counts).toEqual([{ status: status ?? "", count: 1 }]);
  expect(summaries[0]?.marks).toMatchObject([{ state: worst, count: 2 }]);
  expect(summaries[0]?.schedule?.history.map(({ isRepaired }) => isRepaired === true)).toEqual(
    states.map((state) => state === "repaired"),
  );
  expect([jobs.failedTotal, jobs.repairedTotal ?? 0, jobs.buckets[0]?.repaired ?? 0]).toEqual([
    count("failed"),
    count("repaired"),
    count("repaired"),
  ]);
});

test("a failure stays the status for as long as it is the latest result", () => {
  const cluster = new RecordedSchedule();
  cluster.pass(1, 1);

  const { summaries } = summariesOf(cluster, minute(1) + 100 * HOUR);

  expect(summaries).toMatchObject([{ status: "failed", at: minute(1), marks: [], jobId: "" }]);
});

test("a cancelled run does not end a failure", () => {
  const cluster = new RecordedSchedule();
  cluster.pass(1, 1);

  cluster.fire(2);
  cluster.run({ kind: "cancel-job", jobId: job(2) });

  expect(statusOf(cluster, minute(2) + 1)).toBe("failed: a run failed");
});

test.each([
  { repair: () => {}, status: "failed", totals: [1, 0] },
  { repair: (cluster) => cluster.backfill(1, 101), status: "repaired", totals: [0, 1] },
  {
    repair(cluster) {
      cluster.rerun(job(1), 101);
      cluster.exit(101);
    },
    status: "repaired",
    totals: [0, 1],
  },
] satisfies { repair(cluster: RecordedSchedule): void; status: string; totals: number[] }[])(
  "all parts agree on a flow that has timed out: %j",
  ({ repair, status, totals }) => {
    const cluster = new RecordedSchedule({ jobs: [scheduledJob({ flowTimeoutMillis: 1_000 })] });
    cluster.fire(1);
    cluster.now = minute(1.5);
    cluster.run({ kind: "time-out-flow", flowId: job(1) });
    repair(cluster);
    const now = minute(2);

    const jobs = whole(
      overview(cluster.state, { since: 0, until: now, limit: 0, buckets: 1 }, () => undefined),
    );

    expect(summariesOf(cluster, now).counts).toEqual([{ status, count: 1 }]);
    expect([jobs.failedTotal, jobs.repairedTotal ?? 0]).toEqual(totals);
  },
);

test("a run is late if it has not started, waits for a node, or takes unusually long", () => {
  const cluster = new RecordedSchedule({ when: { kind: "every", everyMillis: HOUR } });
  expect(statusOf(cluster, minute(1))).toBe("new: ");
  expect(statusOf(cluster, minute(3))).toBe("late: the run has not started");
  for (const number of [1, 2, 3]) instantRun(cluster, number, 0);

  cluster.fire(60);
  const start = cluster.now;

  expect(statusOf(cluster, start + 1)).toBe("pending: waiting to start a job");
  expect(statusOf(cluster, start + 6 * MINUTE)).toBe("late: waiting for a node");
  cluster.assign(60);
  expect(statusOf(cluster, start + 1)).toBe("running: ");
  expect(statusOf(cluster, start + 6 * MINUTE)).toStartWith("late: still running; usually takes");
});

const EMPTY = 99;
const polling = (): RecordedSchedule =>
  new RecordedSchedule({ jobs: [scheduledJob({ emptyOnExit: EMPTY })] });

/** Runs the job of one time, which takes no time. */
function instantRun(cluster: RecordedSchedule, number: number, exitCode: number): void {
  cluster.fire(number);
  cluster.assign(number);
  const times = { startedAt: cluster.now, finishedAt: cluster.now };
  cluster.report(number, { end: "exited", exitCode, ...times });
}

test.each([
  { exitCodes: [EMPTY, EMPTY], status: "empty", mark: "empty" },
  { exitCodes: [0, EMPTY], status: "completed", mark: "completed" },
  { exitCodes: [EMPTY, 0], status: "completed", mark: "completed" },
  { exitCodes: [1, EMPTY], status: "recovered", mark: "failed" },
])("an empty run is neither a success nor a problem: %j", ({ exitCodes, status, mark }) => {
  const cluster = polling();
  for (const [at, exitCode] of exitCodes.entries()) instantRun(cluster, at + 1, exitCode);

  const { summaries } = summariesOf(cluster, minute(2) + 1);

  expect(summaries).toMatchObject([{ status, marks: [{ state: mark }] }]);
});

test("a run that has found work is not late because empty runs are quick", () => {
  const cluster = polling();
  for (const number of [1, 2, 3]) instantRun(cluster, number, EMPTY);

  cluster.fire(60);
  cluster.assign(60);

  expect(statusOf(cluster, cluster.now + 6 * MINUTE)).toBe("running: ");
});

test.each([0, 1])("a run with its own values that exits with %d is only a trial", (exitCode) => {
  const cluster = new RecordedSchedule();
  const { id: name, revision, jobs } = cluster.schedule;
  const times = { instant: minute(1), nextAt: minute(2), missedAt: null };
  const run = { name, revision, jobs, jobIds: [job(1)], flowId: job(1), mayChangeAny: false };
  cluster.run({ kind: "fire-schedule", cause: "asked", ...times, ...run });
  cluster.exit(1, exitCode);

  const { summaries } = summariesOf(cluster, minute(1) + 1);

  expect(summaries).toMatchObject([{ status: "new", marks: [{ state: "trial" }] }]);
});

test("a run that hangs decides the status, however many times it has blocked", () => {
  const cluster = new RecordedSchedule();
  for (const number of [1, 2, 3]) instantRun(cluster, number, 0);
  cluster.fire(4);
  cluster.assign(4);

  for (let number = 5; number < 300; number++) cluster.fire(number);
  cluster.fire(3_000);

  expect(statusOf(cluster, minute(3_000))).toStartWith("late: still running");
});

test("a run that waits for approval is not running", () => {
  const cluster = new RecordedSchedule({ jobs: [scheduledJob({ approve: "Go?" })] });

  cluster.fire(1);

  expect(statusOf(cluster, minute(1))).toBe("pending: waiting for approval");
});

test("an alert that is not about time is listed with its detail", () => {
  const cluster = polling();
  const keepNotes = [{ schedule: "nightly", detail: "keep is at risk", lostIds: [] }];
  const lists = { redundant: [], copied: [], trimmed: [], heldBack: [], keepNotes };
  cluster.run({ kind: "trim-blobs", nodeId: node(1), heldCount: 0, replicatedCount: 0, ...lists });

  const { late } = summariesOf(cluster, minute(1));

  expect(late).toMatchObject([{ schedule: "nightly", kind: "alert", detail: "keep is at risk" }]);
});

test("lists problems first, searches, and has one upcoming time for each hour", () => {
  const cluster = new RecordedSchedule();
  cluster.run({ ...putNightly(), name: "archive", paused: true });
  cluster.pass(1, 1);
  const now = minute(1) + 1;
  const names = (search: string, status = "") =>
    summariesOf(cluster, now, search, status).summaries.map(
      (one) => one.schedule?.definition?.name,
    );

  const { summaries, next } = summariesOf(cluster, now);

  expect([names(""), names("ARCH"), names("i !arch"), names("", "paused")]).toEqual([
    ["nightly", "archive"],
    ["archive"],
    ["nightly"],
    ["archive"],
  ]);
  expect(next).toEqual([{ schedule: "nightly", at: minute(2) }]);
  expect(summaries.map(({ upcoming }) => upcoming.length)).toEqual([25, 0]);
});

test("a queued run of a paused schedule is not late, and does not wait for a finished job", () => {
  const cluster = new RecordedSchedule({ overlap: "queue" });
  cluster.fire(1);
  cluster.fire(2);
  cluster.run({ kind: "pause-schedule", name: "nightly", paused: true, mayChangeAny: true });
  cluster.exit(1);

  const status = statusOf(cluster, minute(2) + 5 * HOUR);

  expect(status).toBe("pending: waiting for the schedule to be resumed");
});

test("with a state in the request, the list is ordered, counted and filtered by states", () => {
  const cluster = new RecordedSchedule();
  cluster.run({ ...putNightly(), name: "archive", paused: true });
  cluster.pass(1, 1);
  cluster.pass(2, 0);
  const request = { now: minute(2) + 1, limit: 0, search: "", status: "" };
  const list = (state: string) => whole(scheduleSummaries(cluster.state, { ...request, state }));

  const [all, completed] = [list("any"), list("completed")];

  expect(all.summaries.map(({ schedule }) => schedule?.state)).toEqual(["completed", "paused"]);
  expect(completed.counts.map(({ status }) => status)).toEqual(["completed", "paused"]);
  expect(completed.summaries).toMatchObject([{ status: "recovered", at: minute(2) }]);
});
