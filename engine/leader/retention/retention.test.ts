import { describe, expect, test } from "bun:test";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { notesOnTrimming } from "../../schedules/leader/keep-risks.ts";
import { LEADER_SCHEDULE_CALLS } from "../../schedules/leader-plugin.ts";
import { healthOf } from "../../schedules/state/alerts/schedule-health.ts";
import { SCHEDULE, type Schedule, type ScheduleSpec } from "../../schedules/state/schedule.ts";
import type { CommandBody } from "../../state/command.ts";
import { FLOW } from "../../state/flows/flow.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { NOTIFICATION } from "../../state/notifications/notification.ts";
import { blobId, MIB, StoredData } from "../../state/testing/stored-data.ts";
import { job, node, specWith } from "../../state/testing/test-cluster.ts";
import { submitSteps } from "../../state/testing/test-flow.ts";
import { putNightly } from "../../state/testing/test-schedule.ts";
import { chooseTrimmed } from "../blobs/choose-trimmed.ts";
import { Holdings, jobOfBlob } from "../blobs/holdings.ts";
import { CollectJobs } from "../collect-jobs.ts";
import type { Leadership } from "../leadership.ts";
import { LEADER_DEFAULTS, type LeaderSettings } from "../settings.ts";
import { ExpiryPass } from "./expiry-pass.ts";

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const OPERATOR = { keepsLastRuns: false };

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

const keepAlert = ({ state, now }: StoredData, name: string): string | undefined =>
  healthOf(state, name, now).alerts.find(({ kind }) => kind === "keep")?.detail;

/** Each run is one numbered job, with a mebibyte of files. */
class Runs extends StoredData {
  hasOwnValues = false;

  put(name: string, change: Partial<ScheduleSpec> = {}): void {
    expect(this.run({ ...putNightly({ overlap: "allow", ...change }), name }).kind).toBe("ok");
  }

  fire(name: string, number: number): void {
    const { revision, jobs } = this.state.records(SCHEDULE).get(name) as Schedule;
    const times = { instant: this.now, nextAt: (this.now + MINUTE) as UnixMillis, missedAt: null };
    const ids = { jobIds: [job(number)], flowId: job(number) };
    this.run({
      kind: "fire-schedule",
      name,
      revision,
      ...(this.hasOwnValues ? { cause: "asked", jobs } : { cause: "due" }),
      ...times,
      ...ids,
      mayChangeAny: false,
    });
  }

  runEvery(millis: number, name: string, numbers: readonly number[], exitCode = 0): void {
    for (const number of numbers) {
      this.wait(millis);
      this.fire(name, number);
      this.assign(number);
      this.finish(number, exitCode);
      const blobs = [{ id: blobId(number), sizeBytes: MIB, content: "files" }] as const;
      const sealed = [{ attemptId: this.newest(number).id, blobs }];
      this.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
    }
  }

  /** Runs the duty for five minutes, and returns the jobs that are left. */
  kept(settings: Partial<LeaderSettings> = {}, afterEntry = (): void => {}): number[] {
    const timers: { at: number; callback: () => void }[] = [];
    const replica = {
      view: this.state,
      time: () => this.now,
      status: () => ({ areClocksSplit: false }),
    };
    // Only what the duty uses.
    const leadership = {
      schedules: LEADER_SCHEDULE_CALLS,
      options: {
        replica,
        logger: { log: () => {} },
        settings: { ...LEADER_DEFAULTS, ...settings },
      },
      after: (millis: number, callback: () => void) =>
        timers.push({ at: this.now + millis, callback }),
      propose: (body: CommandBody, done: (result: { ok: boolean }) => void) => {
        done({ ok: this.run(body).kind === "ok" });
        afterEntry();
      },
    };
    new CollectJobs(leadership as unknown as Leadership).start();
    for (const end = this.now + 5 * MINUTE; this.now < end;) {
      const { at, callback } = timers.sort((a, b) => a.at - b.at).shift() ?? expect.unreachable();
      this.wait(Math.max(0, at - this.now));
      callback();
    }
    return [...this.state.jobs.keys()].map(Number);
  }
}

/** Runs 1 and 2 have completed, and runs 3 to 7 have failed. The last is ten days old. */
function monthly(change: Partial<ScheduleSpec> = {}): Runs {
  const runs = new Runs();
  runs.put("monthly", change);
  runs.runEvery(30 * DAY, "monthly", [1, 2]);
  runs.runEvery(30 * DAY, "monthly", range(3, 7), 1);
  runs.wait(10 * DAY);
  return runs;
}

/** Only the first runs have a dump. Runs 3 to 7 follow them, and have completed too. */
function monthlyDumps(change: Partial<ScheduleSpec>, first = [1, 2]): Runs {
  const runs = new Runs();
  const jobsWith = (artifacts: readonly string[]) => {
    const notify = [{ to: "command", when: "failure", secret: "" }] as const;
    const spec = encodeSpec(specWith({ name: "dump", artifacts, notify }));
    return putNightly({}).order.jobs.map((one) => ({ ...one, spec }));
  };
  runs.put("monthly", { ...change, jobs: jobsWith(["dump"]) });
  runs.runEvery(30 * DAY, "monthly", first);
  runs.put("monthly", { ...change, jobs: jobsWith([]) });
  runs.runEvery(30 * DAY, "monthly", range(3, 7));
  return runs;
}

describe("a schedule", () => {
  test.each([
    [{}, {}, [2, 5, 6, 7]],
    [{}, OPERATOR, []],
    [{ keepRuns: 1 }, {}, [2, 7]],
    [{ keepRuns: 4 }, OPERATOR, [1, 2, 4, 5, 6, 7]],
    [{ keepRuns: 9 }, {}, range(1, 7)],
    [{ keepMillis: 45 * DAY }, OPERATOR, [6, 7]],
    [{ keepMillis: 101 * DAY }, {}, [2, 4, 5, 6, 7]],
    [{ keepMillis: DAY }, {}, [2, 5, 6, 7]],
    [{ keepMillis: 11 * DAY }, { ...OPERATOR, jobsKeptMillis: 999 * DAY }, [7]],
  ])("with %j and the settings %j keeps runs %j", (keep, settings, expected) => {
    expect(monthly(keep).kept(settings)).toEqual(expected);
  });

  test("does not count an unfinished run", () => {
    const runs = monthly({ keepRuns: 1 });

    runs.fire("monthly", 8);

    expect(runs.kept(OPERATOR)).toEqual([2, 7, 8]);
  });

  test("with a period, keeps its newest files even if the operator has shortened the cluster's", () => {
    expect(monthlyDumps({ keepMillis: DAY }).kept(OPERATOR)).toEqual([2, 7]);
    expect(monthlyDumps({}).kept(OPERATOR)).toEqual([7]);
  });

  test("keeps the repair of an older run until enough runs have followed it", () => {
    const runs = monthly({ keepRuns: 2 });
    const jobs = [{ jobId: job(30), spec: runs.job(3).spec.bytes, rerunOf: job(3) }];
    runs.run({ kind: "submit-jobs", jobs });
    runs.assign(30);
    runs.finish(30, 0);

    expect(runs.kept(OPERATOR)).toEqual([2, 3, 6, 7, 30]);
    runs.runEvery(MINUTE, "monthly", [8, 9]);
    expect(runs.kept(OPERATOR)).toEqual([8, 9]);
  });

  test("keeps nothing from nl rm, or a day after its own removal", () => {
    const runs = monthly({ keepRuns: 9 });

    runs.run({ kind: "remove-job", jobId: job(7) });
    expect(runs.kept()).toEqual(range(1, 6));
    runs.run({ kind: "remove-schedule", name: "monthly", mayChangeAny: true });
    runs.wait(DAY);
    expect(runs.kept()).toEqual([]);
  });

  test.each([
    [{ keepRuns: 9 }, OPERATOR, range(1, 7)],
    [{}, {}, [2, 5, 6, 7]],
    [{}, { jobsKeptMillis: MINUTE }, []],
  ])("with %j and the settings %j returns from a removal with %j", (keep, settings, expected) => {
    const runs = monthly(keep);

    runs.run({ kind: "remove-schedule", name: "monthly", mayChangeAny: true });
    runs.wait(DAY - 10 * MINUTE);
    runs.kept(settings);
    runs.put("monthly", keep);

    expect(runs.kept(settings)).toEqual(expected);
  });

  test("loses no more runs once keep is raised in the middle of a pass", () => {
    const runs = new Runs();
    runs.put("poll", { keepRuns: 1 });
    runs.runEvery(MINUTE, "poll", range(1, 300));

    expect(runs.kept({}, () => runs.put("poll", { keepRuns: 40 }))).toEqual(range(261, 300));
  });
});

describe("the most frequent schedule loses its runs first", () => {
  function mixed(): Runs {
    const runs = monthly({ keepRuns: 9 });
    runs.put("poll", { keepRuns: 9 });
    runs.runEvery(MINUTE, "poll", range(11, 15));
    return runs;
  }

  test("at the limit on jobs, but the last runs of all schedules go last", () => {
    const runs = mixed();

    expect(runs.kept({ finishedMax: 10 })).toEqual([...range(1, 7), 13, 14, 15]);
    expect(runs.kept({ finishedMax: 7 })).toEqual([2, 5, 6, 7, 13, 14, 15]);
    expect(runs.kept({ finishedMax: 4 })).toEqual([2, 5, 6, 7]);
  });

  test("unless unscheduled jobs are the majority", () => {
    const runs = mixed();
    for (const number of range(21, 50)) runs.store(number, 1);

    expect(runs.kept({ finishedMax: 24 })).toEqual([
      ...range(1, 7),
      ...range(11, 15),
      ...range(39, 50),
    ]);
  });

  test("unless it has keep, and the other schedule does not", () => {
    const runs = monthly();
    runs.put("poll", { keepRuns: 9 });
    runs.runEvery(MINUTE, "poll", range(11, 15));

    expect(runs.kept({ finishedMax: 9, jobsKeptMillis: 999 * DAY })).toEqual([
      2,
      5,
      6,
      7,
      ...range(11, 15),
    ]);
    expect(keepAlert(runs, "poll")).toBeUndefined();
  });

  test("and the alert keep reports it", () => {
    const runs = mixed();

    runs.kept({ finishedMax: 10 });

    expect(keepAlert(runs, "poll")).toContain(
      "keep was not met: the cluster reached its limit on jobs",
    );
    expect(keepAlert(runs, "monthly")).toBeUndefined();
  });

  test("and the loss of its newest files sends a message, however recent the last one is", () => {
    const runs = monthlyDumps({ keepRuns: 9 });
    const sent = () => runs.state.records(NOTIFICATION).size;

    runs.kept({ finishedMax: 5 });
    const [first, afterFirst] = [keepAlert(runs, "monthly"), sent()];
    runs.kept({ finishedMax: 4 });
    const afterSecond = sent();
    runs.kept({ finishedMax: 3 });

    expect(first).not.toContain("newest");
    expect([afterSecond, sent()]).toEqual([afterFirst, afterFirst + 1]);
    expect(keepAlert(runs, "monthly")).toMatch(/with the newest files of \S+ \(\d{4}-\d\d-\d\d\)/);
  });
});

test("a new leader reads the series of many runs in several slices, and deletes none before", () => {
  const runs = monthlyDumps({ keepRuns: 1 }, range(11, 260));
  const { state: view, now } = runs;
  const input = { view, now, settings: LEADER_DEFAULTS, endedBy: view.appliedIndex };

  const [first, second] = new ExpiryPass(() => input).slices();

  expect(first).toBeNull();
  expect(second?.jobIds).toContain(job(11));
});

test("a quota does not limit the jobs that keep retains", () => {
  const runs = monthly({ keepRuns: 9 });

  runs.run({ kind: "set-quota", user: "*", running: 0, jobs: 2, share: 0 });

  expect(runs.kept()).toEqual(range(1, 7));
});

test.each([
  [{ keepRuns: 2 }, [1, 2, 6, 7, 11, 14, 15]],
  [{}, [2, 5, 6, 7, 11, 13, 14, 15]],
])("with %j, runs with their own values are counted separately", (keep, expected) => {
  const runs = monthly(keep);
  runs.hasOwnValues = true;
  runs.runEvery(MINUTE, "monthly", [11]);
  runs.runEvery(MINUTE, "monthly", range(12, 15), 1);

  runs.wait(10 * DAY);

  expect(runs.kept()).toEqual(expected);
});

function trim({ state: view, now }: Runs, limitBytes: number, excessBytes: number) {
  return chooseTrimmed({
    view,
    now,
    settings: LEADER_DEFAULTS,
    suspects: new Set(),
    holdings: new Holdings(view, node(1)),
    limitBytes,
    followsDisk: false,
    excessBytes,
    lackingDiskBytes: 0,
    isCopyDue: () => false,
    isSafe: () => false,
    spareBytes: new Map(),
    moving: new Set(),
    mayMove: () => true,
  });
}

test("a full store gives up ordinary data, and then the failed runs of the largest schedule", () => {
  const runs = monthly({ keepRuns: 9 });
  runs.put("poll", { keepRuns: 4 });
  runs.runEvery(MINUTE, "poll", range(11, 15));
  runs.store(20, MIB, { user: "bob" });
  runs.wait(DAY);

  const { trimmed, kept } = trim(runs, 8 * MIB, 5 * MIB);

  const numbers = [trimmed, kept].map((blobs) =>
    blobs.map((blob) => Number(jobOfBlob(runs.state, blob)?.id)),
  );
  expect(numbers).toEqual([
    [11, 20, 3, 4, 5],
    [3, 4, 5],
  ]);
});

test("a full store gives up the newest files of a series last, and names them", () => {
  const runs = monthlyDumps({ keepRuns: 9 });
  const trimmedAt = (limitBytes: number) => trim(runs, limitBytes, 7 * MIB - limitBytes).kept;
  const holder = { holder: node(1), followsDisk: false };

  const [some, most] = [trimmedAt(3 * MIB), trimmedAt(MIB)];

  expect(some.map((blob) => Number(jobOfBlob(runs.state, blob)?.id))).toEqual([1, 3, 4, 5]);
  expect(notesOnTrimming(runs.state, holder, some)[0]?.isUrgent).toBeUndefined();
  expect(notesOnTrimming(runs.state, holder, most)).toMatchObject([
    { isUrgent: true, detail: expect.stringContaining("with the newest files of dump (") },
  ]);
});

test("a flow that lost its jobs at level 8 is deleted after the retention period", () => {
  const runs = new Runs(8);
  const empty = submitSteps(runs, job(1), { a: {} });
  submitSteps(runs, job(2), { a: {} });
  empty.cancel("a");
  empty.remove("a");
  runs.upgrade();

  runs.kept();
  expect(runs.state.records(FLOW).size).toBe(2);
  runs.wait(7 * DAY);
  runs.kept();

  expect([...runs.state.records(FLOW).keys()]).toEqual([job(2)]);
});

test("at the limit on jobs, a finished flow is deleted as a whole", () => {
  const runs = new Runs();
  const flows = [1, 2, 3].map((number) => submitSteps(runs, job(number), { a: {}, b: {} }));
  for (const step of ["a", "b"]) for (const flow of flows) flow.finish(step, 0);

  expect(runs.kept({ finishedMax: 3 })).toHaveLength(2);
  expect([...runs.state.records(FLOW).keys()]).toEqual([job(3)]);
});
