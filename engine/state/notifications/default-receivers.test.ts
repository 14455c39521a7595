import { expect, test } from "bun:test";
import type { JobSpec, Notify } from "../../model/job-spec.ts";
import { LIMITS, overrideLimits } from "../../model/limits.ts";
import { reviewSchedule } from "../../schedules/leader/due-alerts.ts";
import { NO_ALERT_RULES } from "../../schedules/model/schedule.ts";
import { healthOf, SCHEDULE_HEALTH } from "../../schedules/state/alerts/schedule-health.ts";
import { putNightly, scheduledJob, TestSchedule } from "../testing/test-schedule.ts";
import { DEFAULT_RECEIVERS } from "./default-receivers.ts";
import { failingReceivers, receiverId } from "./failing-receiver.ts";
import { NOTIFICATION, storedContent } from "./notification.ts";

const MAIL = "mailto:data@example.com";

const setDefaults = (...addresses: readonly string[]) =>
  ({
    kind: "set-default-receivers",
    receivers: addresses.map((to) => ({ to, format: "", secret: "", output: 5 })),
    mayUseAll: false,
  }) as const;

function withDefault(spec: Partial<JobSpec> = {}): TestSchedule {
  const cluster = new TestSchedule({ jobs: [scheduledJob(spec)] });
  cluster.run(setDefaults(MAIL));
  return cluster;
}

/** Stores the alerts that a leader would propose. */
function reviewAlerts(cluster: TestSchedule): void {
  const { state: view, schedule, now } = cluster;
  const review = reviewSchedule(
    { view, schedule, health: healthOf(view, schedule.id, now), now },
    now,
  );
  if (review) cluster.run({ kind: "set-alerts", reviews: [review], seenIndex: view.appliedIndex });
}

function afterRun(cluster: TestSchedule, exitCode = 1) {
  cluster.fire(1);
  cluster.exit(1, exitCode);
  reviewAlerts(cluster);
  return [...cluster.state.records(NOTIFICATION).values()].map(storedContent);
}

const own = (when: Notify["when"]) => ({ notify: [{ to: "command", when, secret: "" }] });

test.each([
  ["no receiver", {}, [MAIL]],
  ["a receiver of successes", own("success"), [MAIL]],
  ["a receiver of failures", own("failure"), ["command"]],
  ["allow_failure", { allowFailure: true }, []],
])("the failure of a scheduled job with %s reaches the right receivers", (_, spec, expected) => {
  expect(afterRun(withDefault(spec)).map((one) => one?.target.to)).toEqual(expected);
});

test("a receiver that has dropped a message is reported for as long as something names it", () => {
  const cluster = withDefault(own("failure"));
  const { principal: owner } = cluster.schedule;
  const fail = (to: string, dropped: number): void => {
    const failure = { owner, host: to, problem: "status 410", retryAfterMillis: 0, dropped };
    const receiver = receiverId(owner, { to, secret: "" });
    cluster.run({ kind: "record-delivery", receiver, ...failure });
  };
  const reported = () => failingReceivers(cluster.state, cluster.now).map(({ host }) => host);
  cluster.run(setDefaults(MAIL, "mailto:late@example.com"));
  for (const to of [MAIL, "command", "mailto:once@example.com"]) fail(to, 1);
  fail("mailto:late@example.com", 0);
  expect(reported()).toHaveLength(4);

  cluster.wait(LIMITS.failingReceiverMillis);
  expect(reported().toSorted()).toEqual(["command", MAIL]);
  cluster.run(setDefaults());
  expect(reported()).toEqual(["command"]);
  cluster.run(putNightly());
  expect(reported()).toEqual([]);
});

test("that report ends as soon as nothing names the receiver, unless only a job did", () => {
  const cluster = withDefault();
  const { principal: owner } = cluster.schedule;
  for (const to of [MAIL, "mailto:once@example.com"]) {
    const failure = { owner, host: to, problem: "status 410", retryAfterMillis: 0, dropped: 1 };
    const receiver = receiverId(owner, { to, secret: "" });
    cluster.run({ kind: "record-delivery", receiver, ...failure });
  }

  cluster.run(setDefaults());

  const reported = failingReceivers(cluster.state, cluster.now);
  expect(reported).toMatchObject([{ host: "mailto:once@example.com" }]);
});

test("that report ends with the last schedule of a default receiver's owner, who may have left", () => {
  const cluster = withDefault();
  const { id: name, principal: owner } = cluster.schedule;
  const failure = { owner, host: MAIL, problem: "status 550", retryAfterMillis: 0, dropped: 1 };
  const receiver = receiverId(owner, { to: MAIL, secret: "" });
  cluster.run({ kind: "record-delivery", receiver, ...failure });

  cluster.run({ kind: "remove-schedule", name, mayChangeAny: true });

  expect(failingReceivers(cluster.state, cluster.now)).toEqual([]);
});

test("a success, and the failure of an unscheduled job, are not reported", () => {
  const cluster = withDefault();

  cluster.start(7);
  cluster.finish(7, 1);

  expect(afterRun(cluster, 0)).toEqual([]);
});

test("an alert reaches the default receiver once, with its failed job", () => {
  const cluster = withDefault();

  cluster.run({ ...putNightly(), alert: { ...NO_ALERT_RULES, alertFailing: true } });

  expect(afterRun(cluster)).toMatchObject([
    { target: { to: MAIL, output: 5 }, subject: { kind: "alert", job: { state: "failed" } } },
  ]);
});

test("a removed default and that of another owner get nothing", () => {
  const cluster = withDefault();

  cluster.run(setDefaults());
  cluster.change(setDefaults(MAIL), { principal: "user/other" });

  expect(afterRun(cluster)).toEqual([]);
});

test("apply rejects a secret that the owner cannot use", () => {
  expect(withDefault().run(setDefaults("secret:chat"))).toMatchObject({
    rejection: { kind: "unknown-secret" },
  });
});

test("a full table evicts only an owner without schedules", () => {
  using _ = overrideLimits({ defaultReceivers: 2 });
  const cluster = withDefault();

  for (const principal of ["user/a", "user/b"]) {
    cluster.change(setDefaults(MAIL), { principal });
  }

  const owners = [...cluster.state.records(DEFAULT_RECEIVERS).keys()];
  expect(owners).toEqual([cluster.schedule.principal, "user/b"]);
});

test("a later team of the same name does not report to the receivers of a removed one", () => {
  const cluster = new TestSchedule();
  cluster.run({ kind: "set-team", name: "data", members: ["alice"] });
  cluster.change(setDefaults(MAIL), { principal: "user/team:data" });

  cluster.run({ kind: "remove-team", name: "data" });

  expect(cluster.state.records(DEFAULT_RECEIVERS).size).toBe(0);
});

test("notify: none silences the failures, alerts and approvals of a schedule", () => {
  const notify = [{ to: "none", when: "failure", secret: "" }] as const;
  const cluster = withDefault({ notify });
  expect(afterRun(cluster)).toEqual([]);

  const jobs = [scheduledJob({ notify, approve: "Go on?" })];
  cluster.run({ ...putNightly({ jobs }), alert: { ...NO_ALERT_RULES, noSuccessForMillis: 1_000 } });
  cluster.wait(60_000);
  cluster.fire(2);
  reviewAlerts(cluster);

  expect(cluster.state.records(SCHEDULE_HEALTH).get("nightly")?.alerts).toHaveLength(1);
  expect(cluster.state.records(NOTIFICATION).size).toBe(0);
});

test.each([
  ["no receiver", {}, [MAIL]],
  ["a receiver of successes", own("success"), [MAIL]],
  ["a receiver of failures", own("failure"), ["command"]],
])("a scheduled approval with %s reaches the right receivers", (_, spec, expected) => {
  const jobs = [scheduledJob({ ...spec, approve: "Send?" })];
  const cluster = new TestSchedule({ jobs });
  cluster.run(setDefaults(MAIL));

  cluster.fire(1);

  const sent = [...cluster.state.records(NOTIFICATION).values()].map(storedContent);
  expect(sent.map((one) => one?.target.to)).toEqual(expected);
  for (const one of sent) expect(one?.subject.kind).toBe("approval");
});
