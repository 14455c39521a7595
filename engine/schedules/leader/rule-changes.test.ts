import { expect, test } from "bun:test";
import { jobMessage } from "../../api/jobs/job-message.ts";
import { jobOrigin } from "../../api/reruns/latest-row.ts";
import { fixedRules, TEST_ZONE } from "../../calendar/testing/fixed-rules.ts";
import { wallTime } from "../../calendar/wall-clock.ts";
import { buildMessage } from "../../leader/notification-message.ts";
import { assert } from "../../lib/assert.ts";
import { localTime } from "../../lib/time/local-time.ts";
import { runtimeOffset, setZoneRules } from "../../lib/time/zone-rules.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { dayOf } from "../../notifications/report.ts";
import { firingRecord } from "../../records/firing-record.ts";
import { endedJob } from "../../state/flows/ended-job.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { NotificationContent } from "../../state/notifications/notification.ts";
import { taskSpec } from "../../state/tasks/task-spec.ts";
import { job, START, TestCluster } from "../../state/testing/test-cluster.ts";
import { putNightly } from "../../state/testing/test-schedule.ts";
import { backfillTimes } from "../api/backfill-times.ts";
import { findRun } from "../api/find-run.ts";
import { scheduleMessage } from "../api/schedule-message.ts";
import { nextInstant } from "../calendar/instants.ts";
import { plannedWall, undecidedInstant } from "../calendar/planned-time.ts";
import { LEADER_SCHEDULE_CALLS } from "../leader-plugin.ts";
import type { FireSchedule } from "../state/fire-schedule.ts";
import { needsStatus } from "../state/needs-status.ts";
import { movedWall, recordedTime } from "../state/runs/recorded-time.ts";
import { SCHEDULE, type Schedule, type ScheduleSpec } from "../state/schedule.ts";
import { advanceCursor } from "./backfill-cursor.ts";
import { neededTimes } from "./needed-times.ts";
import { nextFiring } from "./next-firing.ts";

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const OLD_OFFSET = runtimeOffset(START, TEST_ZONE);
/** The first midnight after `START` by the old rules. */
const MIDNIGHT = Math.ceil((START + OLD_OFFSET) / DAY) * DAY - OLD_OFFSET;

/** A leader whose rules can be replaced. Its state machine fails if it reads them. */
class Leader extends TestCluster {
  readonly started: string[] = [];
  #rules = fixedRules(OLD_OFFSET);
  #fired = 0;

  constructor() {
    super({ nodes: 1 });
    this.setRules(0);
  }

  setRules(hoursAhead: number): void {
    this.#rules = fixedRules(OLD_OFFSET + hoursAhead * HOUR);
    setZoneRules(() => this.#rules);
  }

  /** The same rules throughout, by which the clocks go back by an hour at `at`. */
  setClocksBack(at: number): void {
    const zone = { bounds: [-Infinity, at, Infinity], offsets: [OLD_OFFSET, OLD_OFFSET - HOUR] };
    this.#rules = { ...this.#rules, version: `back at ${at}`, zone: () => zone };
  }

  get(name = "nightly"): Schedule {
    return this.state.records(SCHEDULE).get(name) as Schedule;
  }

  put(cron: string, { name = "nightly", lacksWall = false, ...change }: Put = {}): void {
    const when = { kind: "cron", cron } as const;
    const put = putNightly({
      when,
      timezone: TEST_ZONE,
      overlap: "allow",
      catchUpMax: 0,
      ...change,
    });
    const nextAt = nextInstant(put.order, MIDNIGHT as UnixMillis);
    this.run({
      ...put,
      name,
      nextAt,
      ...(!lacksWall && { nextWall: plannedWall(put.order, nextAt) }),
    });
  }

  /** Null if nothing is due. */
  plan(now: number, name = "nightly"): FireSchedule | null {
    const schedule = this.get(name);
    const next = nextFiring(schedule, now as UnixMillis, true);
    if (next.kind === "wait") return null;
    const { starts, ...firing } = next;
    const flowId = job(++this.#fired);
    return {
      ...firing,
      kind: "fire-schedule",
      name,
      revision: schedule.revision,
      lastAt: schedule.lastAt,
      wallTime: wallTime(next.instant, TEST_ZONE),
      needs: neededTimes(this.state, schedule, next.instant),
      jobIds: starts ? [flowId] : [],
      flowId,
      mayChangeAny: false,
    };
  }

  fire(command: FireSchedule | null): string {
    if (command === null) return "not due";
    setZoneRules(() => expect.unreachable("apply has read the time zone rules"));
    const { kind } = this.run(command);
    setZoneRules(() => this.#rules);
    if (kind === "ok" && command.jobIds.length > 0)
      this.started.push(localTime(command.instant, TEST_ZONE).slice(11, 16));
    return kind;
  }

  /** Polls from one hour of the old rules' first day to another. */
  live(fromHour: number, untilHour: number): void {
    for (let now = MIDNIGHT + fromHour * HOUR; now < MIDNIGHT + untilHour * HOUR; now += 60_000) {
      for (let at = now; this.fire(this.plan(at + 1_000)) === "ok";) at += 1_000;
    }
  }
}
type Put = Partial<ScheduleSpec> & { readonly name?: string; readonly lacksWall?: boolean };

test.each([
  ["0 8 * * *", 7.5, 1, ["08:00", "08:00"]],
  ["0 8 * * *", 8.5, -1, ["08:00", "08:00"]],
  ["0 8 * * *", 2, -0.5, ["08:00", "08:00"]],
  ["0 8,9 * * *", 8.5, 1, ["08:00", "09:00", "08:00", "09:00"]],
  ["0 8,9 * * *", 8.5, -1, ["08:00", "09:00", "08:00", "09:00"]],
  ["20,40 8 * * *", 8.1, 1, ["08:20", "08:40", "08:20", "08:40"]],
])("%p runs each time once if at hour %d the rules move by %d", (cron, hour, ahead, times) => {
  const leader = new Leader();
  leader.put(cron);

  leader.live(0, hour);
  leader.setRules(ahead);
  leader.live(hour, 36);

  expect(leader.started).toEqual(times);
});

test.each([1, -1])("an hourly schedule keeps its pace when the rules move by %d", (ahead) => {
  const leader = new Leader();
  leader.put("0 * * * *");

  leader.live(0, 2.5);
  leader.setRules(ahead);
  leader.live(2.5, 5.5);

  expect(leader.started).toHaveLength(5);
});

test("new rules correct a time that was stored without its wall time", () => {
  const leader = new Leader();
  leader.put("0 8 * * *", { lacksWall: true });

  leader.setRules(1);

  expect<unknown>(undecidedInstant(leader.get())).toBe(MIDNIGHT + 7 * HOUR);
});

test("a leader that has not seen the last firing does not repeat it by other rules", () => {
  const leader = new Leader();
  leader.put("0 8 * * *");
  const first = leader.plan(MIDNIGHT + 8 * HOUR);
  leader.setRules(-1);
  const second = leader.plan(MIDNIGHT + 9 * HOUR);

  expect([leader.fire(first), leader.fire(second)]).toEqual(["ok", "refused"]);
});

test("a run keeps its date and is found again on a node with other rules", () => {
  const leader = new Leader();
  leader.put("30 23 * * *");
  const at = (MIDNIGHT + 23.5 * HOUR) as UnixMillis;
  const planned = localTime(at, TEST_ZONE);
  leader.fire(leader.plan(at));

  leader.setRules(1);

  const started = leader.state.jobs.get(job(1));
  expect(started && taskSpec(leader.state, started, specOf(started.spec)).env).toMatchObject({
    NL_SCHEDULED_AT: planned,
    NL_SCHEDULED_DATE: planned.slice(0, 10),
  });
  expect(recordedTime(leader.state, leader.get(), (at - HOUR) as UnixMillis)).toBe(at);
});

test.each([
  ["nightly", 1],
  ["nightly", -1],
  ["report", 1],
  ["report", -1],
])("a need is met if the rules move after %s has fired, by %d", (first, ahead) => {
  const leader = new Leader();
  leader.put("0 8 * * *", { catchUpMax: 1 });
  leader.put("0 8 * * *", { catchUpMax: 1, name: "report", needs: ["nightly"] });

  leader.fire(leader.plan(MIDNIGHT + 8 * HOUR, first));
  leader.setRules(ahead);
  leader.fire(leader.plan(MIDNIGHT + 9 * HOUR, first === "report" ? "nightly" : "report"));
  leader.assign(first === "report" ? 2 : 1);
  leader.finish(first === "report" ? 2 : 1, 0);

  const report = leader.get("report");
  const statuses = report.blocked?.map((run) => needsStatus(leader.state, report, run).kind);
  expect(statuses).toEqual(["ready"]);
});

test("a backfill passes each time once, also a missed one", () => {
  const leader = new Leader();
  leader.setRules(1);
  leader.put("0 7,8 * * *", { catchUpMax: 1 });
  leader.fire(leader.plan(MIDNIGHT + 7 * HOUR));
  const times = [6, 7, 30, 31].map((hours) => (MIDNIGHT + hours * HOUR) as UnixMillis);

  const steps = times.map((nextAt) => {
    const cursor = { ...leader.get(), nextAt, to: (MIDNIGHT + 31 * HOUR) as UnixMillis };
    return advanceCursor(leader.state, leader.get(), cursor);
  });

  expect(steps).toEqual(times.map((own, i) => ({ own, nextAt: times[i + 1] ?? null })));
});

test("a run is listed and selected by the date that its jobs were given", () => {
  const leader = new Leader();
  leader.setRules(0.5);
  leader.put("@daily");
  const at = MIDNIGHT + 23.5 * HOUR;
  const date = localTime(at, TEST_ZONE).slice(0, 10);
  leader.fire(leader.plan(at));

  leader.setRules(-0.5);

  const { history } = scheduleMessage(leader.get(), leader.state, "names");
  expect(history.map(firingRecord)).toMatchObject([{ date }]);
  expect<unknown>(findRun(leader.state, leader.get(), { date, now: at })).toEqual({
    ok: true,
    value: at,
  });
});

test("jobs and notifications show a run with the time that it was given", () => {
  const leader = new Leader();
  leader.setRules(0.5);
  leader.put("@daily");
  const at = MIDNIGHT + 23.5 * HOUR;
  const given = localTime(at, TEST_ZONE);
  leader.fire(leader.plan(at));
  const started = leader.state.jobs.get(job(1));
  assert(started !== undefined, "the run has a job");
  const subject = { kind: "job", job: endedJob(leader.state, started) };
  const content = { target: { to: "command", secret: "" }, subject } as NotificationContent;

  leader.setRules(-0.5);

  const zones = [
    jobMessage(started, leader.state).scheduleTimezone,
    jobOrigin(leader.state, started)?.timezone,
  ];
  const message = buildMessage({ view: leader.state, schedules: LEADER_SCHEDULE_CALLS }, [content]);
  expect(zones.map((zone = "") => localTime(at, zone))).toEqual([given, given]);
  expect(message.ok && message.value.jobs.map(dayOf)).toEqual([given.slice(0, 10)]);
});

test("a backfill finds a run by the instant that other rules gave it, or by its wall time", async () => {
  const leader = new Leader();
  leader.put("0 8,9 * * *");
  const at = MIDNIGHT + 800 * DAY + 8 * HOUR;
  const time = localTime(at, TEST_ZONE);
  leader.fire(leader.plan(at));
  leader.setRules(1);
  const timesOf = async (from: string): Promise<unknown> => {
    const found = await backfillTimes(
      leader.get(),
      { from, to: from },
      {
        now: (at + DAY) as UnixMillis,
        timers: { after: () => expect.unreachable() },
        movedWall: (one) => movedWall(leader.state, leader.get(), one),
      },
    );
    return found.ok && found.value.times;
  };

  expect(await timesOf(time)).toEqual([at - HOUR]);
  expect(await timesOf(`${time.slice(0, 10)} 09:00`)).toEqual([at]);
});

const REPEATED_HOURS = [
  ["the clocks go back", (leader: Leader) => leader.setClocksBack(MIDNIGHT + 2 * HOUR)],
  ["the rules move back", (leader: Leader) => leader.setRules(-1)],
] as const;

test.each(REPEATED_HOURS)("an hourly run waits for its own need after %s", (_, change) => {
  const leader = new Leader();
  leader.put("0 * * * *");
  leader.put("0 * * * *", { name: "report", needs: ["nightly"] });
  leader.fire(leader.plan(MIDNIGHT + HOUR));
  leader.assign(1);
  leader.finish(1, 0);
  leader.fire(leader.plan(MIDNIGHT + HOUR, "report"));

  change(leader);
  leader.fire(leader.plan(MIDNIGHT + 2 * HOUR, "report"));

  const report = leader.get("report");
  const statuses = report.blocked?.map((run) => needsStatus(leader.state, report, run).kind);
  expect(statuses?.map((kind) => kind === "ready")).toEqual([true, false]);
});

test.each(REPEATED_HOURS)("an hourly backfill passes each instant after %s", (_, change) => {
  const leader = new Leader();
  leader.put("0 * * * *");
  leader.fire(leader.plan(MIDNIGHT + HOUR));
  const times = [0, 1, 2, 3].map((hours) => (MIDNIGHT + hours * HOUR) as UnixMillis);

  change(leader);

  const steps = times.map((nextAt) => {
    const cursor = { ...leader.get(), nextAt, to: (MIDNIGHT + 3 * HOUR) as UnixMillis };
    return advanceCursor(leader.state, leader.get(), cursor);
  });
  expect(steps).toEqual(times.map((own, i) => ({ own, nextAt: times[i + 1] ?? null })));
});
