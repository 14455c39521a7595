import { describe, expect, test } from "bun:test";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import { FLOW } from "../../state/flows/flow.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { job, START, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { firingsOf } from "../../state/testing/test-schedule.ts";
import type { Overlap } from "../model/schedule.ts";
import type { FireSchedule } from "./fire-schedule.ts";
import type { PutSchedule } from "./put-schedule.ts";
import { type Firing, SCHEDULE, type Schedule } from "./schedule.ts";
import { firingIds } from "./start-run.ts";

const MINUTE = 60_000;
const minute = (number: number): UnixMillis => (START + number * MINUTE) as UnixMillis;

const newSchedule = (
  overlap: Overlap = "skip",
  change: Partial<PutSchedule> = {},
): PutSchedule => ({
  kind: "put-schedule",
  name: "nightly",
  order: {
    when: { kind: "every", everyMillis: MINUTE },
    timezone: "UTC",
    startsAt: START,
    overlap,
    catchUpMax: 1,
    jitterMillis: 0,
    jobs: [{ name: "build", spec: encodeSpec(specWith()), secrets: [] }],
  },
  paused: null,
  nextAt: minute(1),
  mayUseAll: false,
  ...change,
});

class Schedules {
  readonly inner = new TestCluster({ nodes: 1 });

  as = (user: string, body: Parameters<TestCluster["change"]>[0]) =>
    this.inner.change(body, { principal: `user/${user}` }).outcomes[0];

  get nightly(): Schedule {
    const schedule = this.inner.state.records(SCHEDULE).get("nightly");
    if (schedule === undefined) throw new Error("there is no schedule");
    return schedule;
  }

  /** Fires scheduled time `number`, with a job of the same number. */
  fire(number: number, change: Partial<FireSchedule> = {}) {
    const { revision } = this.nightly;
    return this.as("n1", {
      kind: "fire-schedule",
      name: "nightly",
      revision,
      cause: "due",
      mayChangeAny: false,
      instant: minute(number),
      nextAt: minute(number + 1),
      missedAt: null,
      jobIds: [job(number)],
      flowId: "",
      ...change,
    });
  }

  finish(number: number): void {
    this.inner.assign(number);
    this.inner.finish(number, 0);
  }

  get firings(): readonly Firing[] {
    return firingsOf(this.inner.state, "nightly");
  }

  get history(): readonly (readonly [number, Firing["outcome"]])[] {
    return this.firings.map(({ instant, outcome }) => [(instant - START) / MINUTE, outcome]);
  }
}

const rejected = (kind: string) => ({ kind: "refused", rejection: { kind } });

describe("a scheduled time", () => {
  test("S16: starts its jobs once, as the owner, however often it is proposed", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule());

    expect(schedules.fire(1)).toMatchObject({ kind: "ok" });
    expect(schedules.fire(1, { jobIds: [job(9)] })).toMatchObject(rejected("firing-outdated"));
    expect(schedules.fire(0)).toMatchObject(rejected("firing-outdated"));

    expect([...schedules.inner.state.jobs.keys()]).toEqual([job(1)]);
    expect(schedules.inner.job(1).principal).toBe("user/alice");
    expect(schedules.nightly).toMatchObject({ lastAt: minute(1), nextAt: minute(2) });
  });

  test("that has fired is not recorded as missed by a stale leader", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule("allow"));

    schedules.fire(1);
    schedules.fire(2, { missedAt: minute(1) });

    expect(schedules.history).toEqual([
      [1, "started"],
      [2, "started"],
    ]);
  });

  test("planned before the schedule was changed, paused or removed starts nothing", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule());
    const { revision } = schedules.nightly;
    const pause = { kind: "pause-schedule", name: "nightly", mayChangeAny: false } as const;

    schedules.as("alice", newSchedule("allow"));
    expect(schedules.fire(1, { revision })).toMatchObject(rejected("firing-outdated"));
    schedules.as("alice", { ...pause, paused: true });
    expect(schedules.fire(1)).toMatchObject(rejected("firing-outdated"));
    schedules.as("alice", { ...pause, paused: false });
    expect(schedules.fire(1)).toMatchObject({ kind: "ok" });
    schedules.as("alice", { kind: "remove-schedule", name: "nightly", mayChangeAny: false });

    expect(schedules.inner.state.records(SCHEDULE).size).toBe(0);
    expect(schedules.inner.state.jobs.size).toBe(1);
  });

  test("that was missed is recorded and never fires", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule());

    schedules.fire(3, { missedAt: minute(1) });
    schedules.fire(5, { missedAt: minute(4), jobIds: [] });

    expect(schedules.history).toEqual([
      [1, "missed"],
      [3, "started"],
      [4, "missed"],
    ]);
    expect(schedules.fire(5)).toMatchObject(rejected("firing-outdated"));
  });
});

describe("while jobs of the previous firing are unfinished", () => {
  test("skip: the next firing is skipped, also after many skips", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule("skip"));

    for (let number = 1; number <= 30; number++) schedules.fire(number);
    schedules.finish(1);
    schedules.fire(31);

    expect([...schedules.inner.state.jobs.keys()]).toEqual([job(1), job(31)]);
    expect(schedules.history.slice(-2)).toEqual([
      [30, "skipped"],
      [31, "started"],
    ]);
  });

  test("queue: the next firing waits", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule("queue"));
    for (const number of [1, 2, 3]) schedules.fire(number);
    const next = { cause: "waiting", instant: minute(2), jobIds: [job(12)] } as const;

    expect(schedules.fire(2, next)).toMatchObject(rejected("firing-outdated"));
    schedules.finish(1);
    // The next scheduled time does not overtake the queued ones.
    schedules.fire(4);
    expect(schedules.fire(2, next)).toMatchObject({ kind: "ok" });
    expect(schedules.fire(2, next)).toMatchObject(rejected("firing-outdated"));

    expect([...schedules.inner.state.jobs.keys()]).toEqual([job(1), job(12)]);
    expect(schedules.nightly.waiting).toEqual([minute(3), minute(4)]);
  });

  test("replace: cancels nothing while the schedule is paused", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule("replace"));
    schedules.fire(1);
    schedules.inner.assign(1);
    schedules.as("alice", {
      kind: "pause-schedule",
      name: "nightly",
      paused: true,
      mayChangeAny: false,
    });

    const manual = { cause: "asked", mayChangeAny: true, jobIds: [job(2)] } as const;
    expect(schedules.fire(2, manual)).toMatchObject(rejected("schedule-still-runs"));
    expect(schedules.inner.job(1)).toMatchObject({ state: "assigned", reason: "" });
  });

  test("replace: cancels the jobs, and starts when they have stopped", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule("replace"));

    schedules.fire(1);
    schedules.fire(2);
    schedules.inner.assign(2);
    schedules.fire(3);

    // The first job was never assigned.
    expect(schedules.inner.job(1).state).toBe("cancelled");
    expect(schedules.inner.job(2).reason).toBe("cancelling");
    expect(schedules.nightly.waiting).toEqual([minute(3)]);
    schedules.inner.report(2, { end: "cancelled" });
    schedules.fire(3, { cause: "waiting" });
    expect(schedules.history).toEqual([
      [1, "started"],
      [2, "started"],
      [3, "started"],
    ]);
  });

  test("allow: the next firing runs concurrently", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule("allow"));

    for (const number of [1, 2]) schedules.fire(number);

    expect(schedules.inner.state.jobs.size).toBe(2);
  });
});

describe("a manual run of a schedule", () => {
  const manual = { cause: "asked", nextAt: null, jobIds: [job(7)] } as const;

  test("starts now, once per id, and keeps the next scheduled time", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule());
    const run = {
      ...manual,
      flowId: "",
      kind: "fire-schedule",
      name: "nightly",
      missedAt: null,
    } as const;
    const { revision } = schedules.nightly;
    const command = { ...run, revision, instant: minute(0), mayChangeAny: false };

    expect(schedules.as("bob", command)).toMatchObject(rejected("not-your-schedule"));
    expect(schedules.as("alice", command)).toMatchObject({ kind: "ok", existed: false });
    expect(schedules.as("alice", command)).toMatchObject({ kind: "ok", existed: true });
    const other = { ...command, jobIds: [job(8)] };
    expect(schedules.as("alice", other)).toMatchObject(rejected("schedule-still-runs"));

    expect([...schedules.inner.state.jobs.keys()]).toEqual([job(7)]);
    expect(schedules.nightly.nextAt).toBe(minute(1));
  });
});

describe("the rights of a schedule", () => {
  const disable = { kind: "set-user", name: "alice", role: "", disabled: true } as const;
  const withSecret = (mayUseAll: boolean): PutSchedule => {
    const put = newSchedule("allow", { mayUseAll });
    return { ...put, order: { ...put.order, jobs: [{ ...JOB, secrets: ["db"] }] } };
  };
  const JOB = { name: "build", spec: encodeSpec(specWith()) };
  const secret = { sealed: "one", sealedBy: "ca", users: ["bob"], mayChangeAny: true };

  test("end with those of its owner", () => {
    const schedules = new Schedules();
    schedules.as("alice", newSchedule());

    schedules.as("root", disable);
    schedules.fire(1);

    expect(schedules.inner.state.jobs.size).toBe(0);
    expect(schedules.firings).toMatchObject([{ outcome: "refused", instant: minute(1) }]);
  });

  test("are those of its last author, including access to secrets", () => {
    const schedules = new Schedules();
    schedules.as("root", { kind: "set-secret", name: "db", ...secret });

    expect(schedules.as("alice", withSecret(false))).toMatchObject(rejected("secret-of-others"));
    expect(schedules.as("root", withSecret(true))).toMatchObject({ kind: "ok" });
    expect(schedules.as("bob", withSecret(false))).toMatchObject(rejected("not-your-schedule"));
    schedules.fire(1);
    schedules.as("boss", { kind: "set-user", name: "root", role: "operator", disabled: false });
    schedules.fire(2);

    expect(schedules.history).toEqual([
      [1, "started"],
      [2, "refused"],
    ]);
    expect(schedules.firings[1]?.detail).toBe("secret-of-others db");
  });
});

test("a schedule that is created while time is ahead fires by the clock", () => {
  const cluster = new TestCluster({ nodes: 1 });

  cluster.change(newSchedule("skip", { timeAheadMillis: 180 * MINUTE }));

  expect(cluster.state.records(SCHEDULE).get("nightly")?.lastAt).toBeWithin(
    minute(-180),
    minute(-180) + MINUTE,
  );
});

test("a schedule that takes its times from another also starts by the clocks", () => {
  const cluster = new TestCluster({ nodes: 1 });
  const first = newSchedule("skip", { timeAheadMillis: 180 * MINUTE });
  const order = { ...first.order, when: { kind: "none" }, needs: ["nightly"] } as const;

  cluster.change(first);
  cluster.change({ ...first, name: "heir", order });

  const { nextAt } = cluster.state.records(SCHEDULE).get("heir") ?? {};
  expect(nextAt).toBeWithin(minute(-180), minute(-179));
});

test("several jobs start as a flow, with their dependencies", () => {
  const schedules = new Schedules();
  const put = newSchedule();
  const after = [{ job: "build", when: "success" }] as const;
  const jobs = [
    { name: "merge", spec: encodeSpec(specWith({ after })), secrets: [] },
    { name: "build", spec: encodeSpec(specWith()), secrets: [] },
  ];
  schedules.as("alice", { ...put, order: { ...put.order, jobs } });
  const jobIds = firingIds(job(1), 2);

  schedules.fire(1, { jobIds, flowId: job(1) });

  const { jobs: submitted } = schedules.inner.state;
  expect(jobIds.map((id) => submitted.get(id)?.reason)).toEqual(["blocked", "queued"]);
  expect([...schedules.inner.state.records(FLOW).values()]).toMatchObject([
    { id: job(1), name: "nightly", schedule: "nightly", principal: "user/alice" },
  ]);
  expect(schedules.nightly.running).toEqual([...jobIds]);
});

test("a schedule round-trips through a snapshot", async () => {
  const { StateLoader } = await import("../../state/snapshot/state-loader.ts");
  const schedules = new Schedules();
  schedules.as("alice", newSchedule("queue"));
  for (const number of [1, 2]) schedules.fire(number, { missedAt: minute(0) });
  const loader = new StateLoader();

  loader.feed(encodeState(schedules.inner.state));
  const worked = loader.work(1_000);
  const loaded = worked.ok ? loader.loaded() : worked;

  expect(loaded.ok && [...loaded.value.records(SCHEDULE).values()]).toEqual([schedules.nightly]);
  expect(loaded.ok && loaded.value.stateHash()).toBe(schedules.inner.state.stateHash());
  expect(schedules.nightly.running).toEqual([job(1) as JobId]);
});
