import { describe, expect, test } from "bun:test";
import type { JobId } from "../../model/ids.ts";
import type { CommandBody } from "../../state/command.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { NOTIFICATION, storedContent } from "../../state/notifications/notification.ts";
import { restoreState } from "../../state/snapshot/restore-state.ts";
import { job, nodeInfo } from "../../state/testing/test-cluster.ts";
import { minute, putNightly } from "../../state/testing/test-schedule.ts";
import { step, Watched } from "../../state/testing/watched.ts";
import { type AlertRules, OVERLAPS } from "../model/schedule.ts";
import { healthOf } from "../state/alerts/schedule-health.ts";
import { SCHEDULE, type ScheduleSpec } from "../state/schedule.ts";
import { nextReviewAt, reviewSchedule } from "./due-alerts.ts";

const [MINUTE, HOUR, DAY] = [60_000, 60, 24 * 60];
const FAILING = { alertFailing: true };

/** Only `reviewAt` changes its alerts. */
class Reviewed extends Watched {
  readonly #seen = new Map<string, number>();

  proposal(): CommandBody | null {
    const { state: view, schedule, health, now } = this;
    const firstSeen = (key: string): number => this.#seen.getOrInsert(key, now);
    const observations = { firstSeen, isSettling: false };
    const review = reviewSchedule({ view, schedule, health, now }, now, observations);
    return review && { kind: "set-alerts", reviews: [review], seenIndex: view.appliedIndex };
  }

  /** Until nothing changes. */
  reviewAt(number: number): void {
    this.now = minute(number);
    for (let left = 3, next = this.proposal(); next !== null; next = this.proposal()) {
      expect(left--).toBePositive();
      this.run(next);
    }
  }

  fireAndReview(...numbers: readonly number[]): void {
    for (const number of numbers) {
      this.fireAt(number);
      if (this.schedule.waiting[0] === minute(number)) this.fire(number, "waiting");
      this.reviewAt(number);
    }
  }

  runAt(number: number, exitCode = 0): void {
    this.fireAt(number);
    this.end(job(number), exitCode);
  }

  endEveryRun(): void {
    for (const jobId of this.schedule.running) this.end(jobId);
    const [next] = this.schedule.waiting;
    if (next === undefined) return;
    this.fire((next - minute(0)) / MINUTE, "waiting");
    this.endEveryRun();
  }

  setQuota(jobs: number): void {
    if (jobs > 0) this.submit(99);
    this.run({ kind: "set-quota", user: "alice", running: 0, jobs, share: 0 });
  }

  /** Misses the times from minute 1 to `number`, and starts nothing in their place. */
  missUntil(number: number): void {
    this.now = minute(number);
    const { id: name, revision } = this.schedule;
    const times = {
      instant: this.now,
      missedAt: minute(1),
      missedCount: number,
      nextAt: minute(number + 1),
    };
    const ids = { jobIds: [], flowId: "", mayChangeAny: false };
    this.run({ kind: "fire-schedule", name, revision, cause: "due", ...times, ...ids });
  }

  /** The jobs that its notifications report. */
  get reportedJobs(): readonly string[] {
    return [...this.state.records(NOTIFICATION).values()].flatMap(
      (one) => storedContent(one)?.subject.job?.id ?? [],
    );
  }
}

const both = (kind: string): readonly string[] => [`${kind} firing`, `${kind} resolved`];

type Example = {
  readonly rules?: Partial<AlertRules>;
  /** Begins the alert within an hour of minute 2. */
  readonly begin: (cluster: Reviewed) => void;
  readonly end: (cluster: Reviewed) => void;
};

const succeed = (cluster: Reviewed): void => cluster.runAt(HOUR + 9);

const EXAMPLES: Readonly<Record<string, Example>> = {
  failing: { rules: FAILING, begin: (one) => one.runAt(1, 1), end: succeed },
  missed: { begin: (one) => one.missUntil(HOUR + 2), end: succeed },
  refused: {
    begin(one) {
      one.setQuota(1);
      one.fireAt(1);
    },
    end(one) {
      one.setQuota(0);
      succeed(one);
    },
  },
  stuck: {
    begin: (one) => one.fireAndReview(1),
    end(one) {
      one.endEveryRun();
      succeed(one);
    },
  },
  no_success_for: { rules: { noSuccessForMillis: MINUTE }, begin() {}, end: succeed },
  running_for: {
    rules: { runningForMillis: MINUTE },
    begin(one) {
      one.fireAt(1);
      one.begin(job(1));
    },
    end: (one) => one.end(job(1)),
  },
};

describe.each(Object.entries(EXAMPLES))("%s", (kind, { rules, begin, end }) => {
  const active = (): Reviewed => {
    const cluster = new Reviewed(rules);
    begin(cluster);
    cluster.reviewAt(HOUR + 2);
    return cluster;
  };

  test("begins once, and ends with its cause", () => {
    const cluster = active();
    const { alerts } = cluster.health;

    cluster.reviewAt(HOUR + 8);
    expect([cluster.messages, cluster.health.alerts]).toEqual([[`${kind} firing`], alerts]);

    end(cluster);
    cluster.reviewAt(HOUR + 9);
    expect(cluster.messages).toEqual(both(kind));
  });

  test("continues in a restored backup", () => {
    const { state, now } = active();
    const { featureLevel } = state;
    const members = [nodeInfo(1, { featureLevel })];

    const view = restoreState(state, {
      clusterId: "c2",
      clusterName: "new",
      at: now,
      members,
      featureLevel,
    });

    const health = healthOf(view, "nightly", now);
    const reviews = [...view.records(SCHEDULE).values()].map((schedule) =>
      reviewSchedule({ view, schedule, health, now }, now),
    );
    expect(reviews.map((review) => review?.changes ?? [])).toEqual([[]]);
  });

  test("is sent once if two leaders propose it", () => {
    const cluster = new Reviewed(rules);
    begin(cluster);
    cluster.now = minute(HOUR + 2);
    const proposal = cluster.proposal();

    for (const one of [proposal, proposal]) if (one) cluster.run(one);

    expect(cluster.messages).toEqual([`${kind} firing`]);
  });
});

describe.each(["failing", "missed", "refused"])("between two reviews, %s", (kind) => {
  const { rules, begin, end } = EXAMPLES[kind] as Example;
  const ends = {
    "is made good": end,
    "is followed by a pause": (one: Reviewed) => one.pause(true),
    "is followed by a removal": (one: Reviewed) =>
      one.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: false }),
  };

  test.each(Object.entries(ends))("%s, and is reported once", (what, finish) => {
    const cluster = new Reviewed(rules);

    begin(cluster);
    finish(cluster);
    if (!what.endsWith("removal")) cluster.reviewAt(HOUR + 9);

    expect(cluster.messages).toEqual(both(kind));
  });
});

describe("failing", () => {
  test("reports the first failed job, in place of the jobs' own notifications", () => {
    const cluster = new Reviewed(FAILING);

    for (const number of [1, 2]) cluster.runAt(number, 1);
    cluster.reviewAt(2);

    expect(cluster.reportedJobs).toEqual([job(1)]);
  });

  test("begins again for a failure that follows the proposal of its end", () => {
    const cluster = new Reviewed(FAILING);
    cluster.runAt(1, 1);
    cluster.reviewAt(1);
    cluster.runAt(2);
    const resolution = cluster.proposal();

    cluster.runAt(3, 1);
    if (resolution) cluster.run(resolution);
    cluster.reviewAt(3);

    expect(cluster.messages).toEqual([...both("failing"), "failing firing"]);
  });

  test("with a number, counts the times that have failed in a row", () => {
    const cluster = new Reviewed(FAILING, { failingRuns: 2 });

    const active = [1, 0, 1, 1, 1, 0].map((exitCode, i) => {
      cluster.runAt(i + 1, exitCode);
      cluster.reviewAt(i + 1);
      return cluster.health.alerts.length;
    });

    expect(active).toEqual([0, 0, 0, 1, 1, 0]);
  });

  test("begins while other steps of the run are unfinished", () => {
    const cluster = new Reviewed(FAILING, { jobs: [step({ name: "a" }), step({ name: "b" })] });
    cluster.fireAt(1);

    cluster.end(elementId(job(1), 0), 1);
    cluster.reviewAt(1);

    expect(cluster.messages).toEqual(["failing firing"]);
  });
});

describe.each([...OVERLAPS])("stuck, with overlap %s,", (overlap) => {
  test("begins when no node has taken a run for an hour", () => {
    const cluster = new Reviewed({}, { overlap });

    cluster.fireAndReview(1);
    expect(cluster.messages).toEqual([]);
    cluster.fireAndReview(2, 3);
    cluster.reviewAt(HOUR + 3);

    expect(cluster.messages).toEqual(["stuck firing"]);
    expect(cluster.health.misses.stuck).toBe(overlap === "skip" ? 2 : 0);
  });

  test("lasts until a job has run although waiting ones are given up", () => {
    const cluster = new Reviewed({}, { overlap });
    cluster.fireAndReview(1, 2, 3);
    cluster.reviewAt(HOUR + 3);

    for (const jobId of cluster.schedule.running) cluster.run({ kind: "cancel-job", jobId });
    if (overlap === "queue") cluster.fire(2, "waiting");
    cluster.fireAndReview(HOUR + 4, HOUR + 5);
    expect(cluster.messages).toEqual(["stuck firing"]);

    cluster.endEveryRun();
    cluster.runAt(HOUR + 6);
    cluster.reviewAt(HOUR + 6);
    expect(cluster.messages).toEqual(both("stuck"));
  });

  test.each([{}, { on_lost: "wait" }, { array: 3 }, { array: 3, on_lost: "wait" }])(
    "begins for a lost node of %j",
    (fields) => {
      const watch = (liveness: "alive" | "lost") => {
        const cluster = new Reviewed({}, { overlap, jobs: [step(fields)] });
        cluster.fireAt(1);
        cluster.begin("array" in fields ? elementId(job(1), 0) : job(1));
        cluster.mark(1, liveness);
        cluster.reviewAt(1);
        cluster.reviewAt(HOUR + 1);
        return cluster.messages;
      };

      expect([watch("alive"), watch("lost")]).toEqual([[], ["stuck firing"]]);
    },
  );

  test("begins between two elements only after an hour", () => {
    const cluster = new Reviewed({}, { overlap, jobs: [step({ array: 3 })] });
    cluster.fireAt(1);
    cluster.end(elementId(job(1), 0));

    for (const number of [1, HOUR]) cluster.reviewAt(number);
    expect(cluster.messages).toEqual([]);
    cluster.reviewAt(HOUR + 1);

    expect(cluster.messages).toEqual(["stuck firing"]);
  });
});

describe.each<[string, object, JobId]>([
  ["its turn", { concurrency: "db" }, job(99)],
  ["approval", { approve: "go?" }, job(99)],
  ["its own run without a timeout", { here: "/srv" }, job(1)],
])("a schedule that waits for %s", (_, fields, running) => {
  const waiting = (rules: Partial<AlertRules>): Reviewed => {
    const cluster = new Reviewed(rules, { jobs: [step(fields)] });
    cluster.run({
      kind: "submit-jobs",
      jobs: [{ jobId: job(99), spec: step({ concurrency: "db" }).spec }],
    });
    cluster.fireAt(1);
    cluster.begin(running);
    cluster.fireAndReview(2, 3, DAY);
    return cluster;
  };

  test("is stuck only after a day", () => {
    const cluster = waiting({});
    expect(cluster.messages).toEqual([]);

    cluster.reviewAt(DAY + 2);

    expect(cluster.messages).toEqual(["stuck firing"]);
  });

  test("is left to no_success_for", () => {
    const cluster = waiting({ noSuccessForMillis: 3 * DAY * MINUTE });

    cluster.reviewAt(2 * DAY);

    expect(cluster.messages).toEqual([]);
  });
});

test("a refusal ends when a later time starts, even one from before its alert", () => {
  const cluster = new Reviewed();
  cluster.setQuota(1);
  cluster.now = minute(5);
  cluster.fire(1);
  cluster.reviewAt(5);
  cluster.setQuota(0);

  cluster.fire(2);
  cluster.reviewAt(5);

  expect(cluster.messages).toEqual(both("refused"));
});

test.each<[string, Partial<AlertRules>, Partial<ScheduleSpec>, number]>([
  ["no rule", FAILING, {}, minute(2 + DAY)],
  ["no_success_for", { noSuccessForMillis: 90 * MINUTE }, {}, minute(91)],
  ["done_by", {}, { doneBy: "07:00" }, 7 * 60 * MINUTE],
])("an idle schedule with %s is not reviewed until that can apply", (_, rules, order, at) => {
  const cluster = new Reviewed(rules, order);
  cluster.runAt(1);
  const { state: view, schedule, health, now } = cluster;

  expect(nextReviewAt({ view, schedule, health, now })).toBe(at);
});

test.each([
  [0, []],
  [1, ["done_by firing"]],
])("the exit code %d stands for done_by while its run is rerun", (exitCode, messages) => {
  const when = { kind: "cron", cron: "0 1 * * *" } as const;
  const cluster = new Reviewed({}, { when, doneBy: "07:00" });
  cluster.runAt(60, exitCode);
  cluster.rerun(job(60), 61);
  cluster.begin(job(61));

  cluster.reviewAt(7 * 60);

  expect(cluster.messages).toEqual(messages);
});

test("the repair of an earlier time counts for no_success_for from that time", () => {
  const cluster = new Reviewed({ noSuccessForMillis: 5 * MINUTE });
  for (const number of [3, 4]) cluster.runAt(number, 1);
  cluster.rerun(job(3), 13);
  cluster.end(job(13));

  cluster.reviewAt(7);
  expect(cluster.messages).toEqual([]);
  cluster.reviewAt(8);

  expect(cluster.messages).toEqual(["no_success_for firing"]);
});

test("a step that waits for a moment when the next time is due is not stuck", () => {
  const jobs = [
    step({ name: "a" }),
    step({ name: "b", after: "a" }),
    step({ name: "c", after: "b" }),
  ];
  const cluster = new Reviewed({}, { jobs });
  cluster.fireAt(1);
  cluster.end(elementId(job(1), 0));

  cluster.fireAt(2);
  cluster.end(elementId(job(1), 1));
  cluster.reviewAt(2);

  expect(cluster.messages).toEqual([]);
});

test.each([
  ["its next time", []],
  ["a user", [job(1)]],
])("with overlap replace, a run that %s has cancelled is reported as %j", (cause, reported) => {
  const cluster = new Reviewed({}, { overlap: "replace" });
  cluster.fireAt(1);
  cluster.begin(job(1));

  if (cause === "a user") cluster.run({ kind: "cancel-job", jobId: job(1) });
  else cluster.fireAt(2);
  cluster.end(job(1), 143);

  expect(cluster.reportedJobs).toEqual(reported);
});

test("a job that an outage has interrupted is stuck only an hour after the outage", () => {
  const cluster = new Reviewed();
  cluster.fireAt(1);
  cluster.begin(job(1));
  cluster.mark(1, "lost");

  cluster.catchUp(2, 2 * HOUR);
  cluster.reviewAt(2 * HOUR);
  expect(cluster.messages).toEqual(["missed firing"]);
  cluster.reviewAt(3 * HOUR);

  expect(cluster.messages).toContain("stuck firing");
});

test("a delivery that has waited a day for an earlier run raises stuck, until the queue is empty", () => {
  const cluster = new Reviewed();
  const hook = { when: { kind: "none" }, webhook: { verify: "bearer", secret: "hook" } } as const;
  cluster.run({ ...putNightly(hook), nextAt: null });
  const { id: name, revision } = cluster.schedule;
  const delivery = { name, revision, body: new Uint8Array(), cause: "webhook" } as const;
  for (const runId of [job(1), job(2)]) cluster.run({ kind: "start-delivery", runId, ...delivery });
  cluster.assign(1);
  cluster.report(1, { phase: "running", startedAt: cluster.now });
  const alertsAt = (number: number) => {
    cluster.reviewAt(number);
    return cluster.health.alerts.map(({ kind, detail }) => `${kind}: ${detail}`);
  };

  const [early, late] = [alertsAt(DAY - 1), alertsAt(DAY + 1)];
  cluster.finish(1, 0);
  cluster.exit(2);

  expect(early).toEqual([]);
  expect(late).toEqual([expect.stringMatching(/^stuck: .* is waiting for an earlier run/)]);
  expect(alertsAt(DAY + 2)).toEqual([]);
});
