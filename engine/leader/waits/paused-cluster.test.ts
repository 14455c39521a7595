import { expect, test } from "bun:test";
import { err } from "../../lib/result.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { WhyWaiting } from "../../scheduler/why-waiting.ts";
import { NO_ALERT_RULES } from "../../schedules/model/schedule.ts";
import { SCHEDULE_HEALTH } from "../../schedules/state/alerts/schedule-health.ts";
import { SCHEDULE, type ScheduleSpec } from "../../schedules/state/schedule.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, node, reportOf, specWith } from "../../state/testing/test-cluster.ts";
import { firingsOf, putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";
import { LedCluster } from "../testing/led-cluster.ts";

const PAUSE = { kind: "pause-cluster", message: "migration" } as const;
const RESUME = { kind: "resume-cluster" } as const;
const NOWHERE = { require: ["gpu"] };

function start() {
  const cluster = new LedCluster(3);
  for (const number of [1, 2, 3]) cluster.register(node(number));
  cluster.world.advance(1_000);
  const { replica } = cluster.leading().node;
  const { view } = replica;
  const propose = (body: CommandBody): void => {
    replica.propose({ principal: "user/alice", body }, () => {});
    cluster.world.advance(100);
  };
  /** Keeps the nodes alive. */
  const wait = (seconds: number): void => {
    for (let left = seconds; left > 0; left--) {
      cluster.world.advance(940);
      for (const number of [1, 2, 3]) cluster.register(node(number));
    }
  };
  const submit = (number: number, change: Partial<JobSpec> = {}): void => {
    const spec = encodeSpec(specWith({ driver: "plain", ...change }));
    propose({ kind: "submit-jobs", jobs: [{ jobId: job(number), spec }] });
  };
  const everyMinute = (change: Partial<ScheduleSpec>): void => {
    const nextAt = (Math.ceil(replica.time() / 60_000) * 60_000) as UnixMillis;
    const when = { kind: "cron", cron: "* * * * *" } as const;
    const put = putNightly({ when, jobs: [scheduledJob(NOWHERE)], ...change });
    propose({ ...put, nextAt, alert: { ...NO_ALERT_RULES, noSuccessForMillis: 150_000 } });
  };
  const outcomes = () => firingsOf(view, "nightly").map((one) => one.outcome);
  const alerts = () =>
    view
      .records(SCHEDULE_HEALTH)
      .get("nightly")
      ?.alerts.map(({ kind }) => kind);
  return { cluster, replica, view, propose, wait, submit, everyMinute, outcomes, alerts };
}

test("a job waits for the end of a pause, and says who paused and why", () => {
  const { replica, view, propose, submit } = start();
  propose(PAUSE);
  propose({ ...PAUSE, message: "" });
  submit(1);
  submit(2, { array: { count: 2, maxParallel: 0, items: [], only: [] } });
  const nobody = new Set<never>();
  const why = new WhyWaiting({ view, now: replica.time(), suspects: nobody, lowOnDisk: nobody });
  expect(why.inWords(job(1))).toMatch(/^the cluster was paused by alice .* ago: migration$/);
  expect(why.inWords(job(2))).toBe(why.inWords(job(1)));

  propose(RESUME);

  expect(view.jobs.get(job(1))?.state).toBe("assigned");
});

test("a pause recalls the attempts that have not started, and rejects a plan made before it", () => {
  const { view, propose, submit } = start();
  for (const number of [1, 2]) submit(number);
  const reports = view.attemptsOf(job(1)).map((one) => reportOf(one, { phase: "running" }));
  propose({ kind: "report-attempts", reports });

  propose(PAUSE);
  submit(3);
  const late = { jobId: job(3), number: 1, nodeId: node(3), cause: "first" } as const;
  propose({ kind: "assign-attempts", assignments: [late] });

  const recalls = [1, 2, 3].map((number) => view.attemptsOf(job(number))[0]?.isRecalled);
  expect(recalls).toEqual([false, true, undefined]);
});

test("paused time does not count toward pending_timeout", () => {
  const { view, propose, submit, wait } = start();
  submit(1, { ...NOWHERE, pendingTimeoutMillis: 10_000 });
  wait(4);
  propose(PAUSE);
  wait(30);
  propose(RESUME);

  wait(4);
  expect(view.jobs.get(job(1))?.state).toBe("pending");
  wait(4);
  expect(view.jobs.get(job(1))?.reason).toBe("pending-timeout");
});

test("paused time does not count toward the timeout of a flow", () => {
  const { view, propose, wait } = start();
  const spec = encodeSpec(specWith({ ...NOWHERE, flowTimeoutMillis: 10_000 }));
  const flow = { flowId: job(9), name: "etl", jobs: [{ jobId: job(1), name: "a", spec }] };
  propose(PAUSE);
  propose({ kind: "submit-flow", flow, mayUseAll: false });
  wait(30);
  propose(RESUME);

  wait(8);
  expect(view.jobs.get(job(1))?.state).toBe("pending");
  wait(4);
  expect(view.jobs.get(job(1))?.state).toBe("cancelled");
});

test("paused time does not count toward start_timeout", () => {
  const { cluster, view, propose, submit, wait } = start();
  cluster.results.read = (_, done) => done(err("n2 is not responding"));
  submit(1, { result: "./l.json" });
  const reports = view
    .attemptsOf(job(1))
    .map((one) => reportOf(one, { end: "exited", exitCode: 0 }));
  propose({ kind: "report-attempts", reports });
  propose(PAUSE);
  const array = { count: 0, maxParallel: 0, items: [], only: [], itemsFrom: job(1) };
  submit(2, { array, after: [{ job: job(1), when: "success" }], startTimeoutMillis: 5_000 });
  wait(30);
  propose(RESUME);

  wait(3);
  expect(view.jobs.get(job(2))?.state).toBe("running");
  wait(5);
  expect(view.jobs.get(job(2))?.state).toBe("failed");
});

test.each([
  [0, ["missed"]],
  [1, ["missed", "started"]],
  [100, ["started", "started", "started", "started"]],
])(
  "after a pause a schedule with catch_up %d starts %j, and raises no alert",
  (catchUpMax, expected) => {
    const { propose, wait, everyMinute, outcomes, alerts } = start();
    everyMinute({ catchUpMax, overlap: "allow" });
    propose(PAUSE);
    wait(240);
    expect(outcomes()).toEqual([]);

    propose(RESUME);
    wait(2);

    expect<unknown>(outcomes()).toEqual(expected);
    expect(alerts()).toEqual([]);
  },
);

test("a pause does not count towards no_success_for", () => {
  const { propose, wait, everyMinute, alerts } = start();
  everyMinute({ catchUpMax: 1, overlap: "skip" });
  wait(45);
  propose(PAUSE);
  wait(180);
  propose(RESUME);

  wait(5);
  expect(alerts()).toEqual([]);
  wait(125);
  expect(alerts()).toEqual(["no_success_for"]);
});

test("resuming the cluster does not resume a paused schedule", () => {
  const { view, propose, wait, everyMinute, outcomes } = start();
  everyMinute({});
  propose({ kind: "pause-schedule", name: "nightly", paused: true, mayChangeAny: true });

  propose(PAUSE);
  propose(RESUME);
  wait(70);

  expect(view.records(SCHEDULE).get("nightly")?.paused).toBe(true);
  expect(outcomes()).toEqual([]);
});
