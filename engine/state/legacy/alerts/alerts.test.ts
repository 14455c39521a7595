import { describe, expect, test } from "bun:test";
import { PERSONAL_LEVEL, V1_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { OVERLAPS } from "../../../model/schedule.ts";
import { SCHEDULE_HEALTH } from "../../alerts/schedule-health.ts";
import { elementId } from "../../arrays/element-id.ts";
import { NOTIFICATION, storedContent } from "../../notifications/notification.ts";
import type { ScheduleSpec } from "../../schedules/schedule.ts";
import { restoreState } from "../../snapshot/restore-state.ts";
import { job, node, nodeInfo } from "../../testing/test-cluster.ts";
import { minute, scheduledJob, TestSchedule } from "../../testing/test-schedule.ts";
import { specOfFile, step, Watched } from "../../testing/watched.ts";

const MINUTE = 60_000;

describe("no_success_for", () => {
  const RULES = { noSuccessForMillis: 5 * MINUTE };
  const BOTH = ["no_success_for firing", "no_success_for resolved"];

  test("begins once for a schedule that never succeeded, and ends with a success", () => {
    const cluster = new Watched(RULES);
    cluster.reviewAt(4);
    expect(cluster.messages).toEqual([]);

    cluster.reviewAt(5);
    cluster.fireAt(6);
    cluster.end(job(6), 1);
    cluster.reviewAt(6);
    expect(cluster.messages).toEqual(["no_success_for firing"]);

    cluster.fireAt(7);
    cluster.end(job(7));
    cluster.reviewAt(11);
    expect(cluster.messages).toEqual(BOTH);
    expect(cluster.health).toMatchObject({ lastSuccessAt: minute(7), alerts: [] });
  });

  test("ends with a successful rerun of the latest run, but not of an earlier one", () => {
    const cluster = new Watched(RULES);
    for (const number of [1, 6]) {
      cluster.fireAt(number);
      cluster.end(job(number), 1);
    }

    cluster.rerun(job(1), 11);
    cluster.end(job(11));
    expect(cluster.messages).toEqual(["no_success_for firing"]);

    cluster.rerun(job(6), 16);
    cluster.end(job(16));
    expect(cluster.messages).toEqual(BOTH);
  });

  test("counts a flow as a success only when it has completed, with its optional steps", () => {
    const jobs = [
      step({ name: "a" }),
      scheduledJob({ ...specOfFile({ name: "b" }), allowFailure: true }),
      step({ name: "c", after: [{ job: "a", when: "failure" }] }),
    ];
    const cluster = new Watched(RULES, { jobs });
    cluster.fireAt(1);

    cluster.end(elementId(job(1), 0));
    expect(cluster.health.lastSuccessAt).toBeNull();

    cluster.end(elementId(job(1), 1), 1);
    expect(cluster.health.lastSuccessAt).toBe(minute(1));
  });

  test("ends with a pause, and counts from the resume", () => {
    const cluster = new Watched(RULES);
    cluster.reviewAt(5);

    cluster.pause(true);
    cluster.reviewAt(20);
    cluster.pause(false);
    cluster.reviewAt(24);
    expect(cluster.messages).toEqual(BOTH);

    cluster.reviewAt(25);
    expect(cluster.messages).toHaveLength(3);
  });

  test("survives applying the schedule again, and ends when the rule is removed", () => {
    const cluster = new Watched(RULES);
    cluster.reviewAt(5);

    cluster.put({ ...RULES, runningForMillis: MINUTE });
    expect(cluster.messages).toEqual(["no_success_for firing"]);

    cluster.put({});
    expect(cluster.messages).toEqual(BOTH);
  });

  test("ends when the schedule is removed, and a new schedule inherits nothing", () => {
    const cluster = new Watched(RULES);
    cluster.fireAt(5);

    cluster.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: false });
    expect(cluster.state.records(SCHEDULE_HEALTH).size).toBe(0);
    cluster.put(RULES);
    cluster.end(job(5));

    expect(cluster.messages).toEqual(BOTH);
    expect(cluster.health).toMatchObject({ watchedSince: minute(5), lastSuccessAt: null });
  });

  test("expects one success of a one-time schedule, after its time", () => {
    const cluster = new Watched(RULES, { when: { kind: "at", at: minute(30) } });

    cluster.reviewAt(29);
    cluster.fireAt(30);
    cluster.end(job(30));
    cluster.reviewAt(100);

    expect(cluster.messages).toEqual([]);
  });

  test("stays active in a restored cluster", () => {
    const cluster = new Watched(RULES);
    cluster.reviewAt(5);
    const { health } = cluster;

    const members = [nodeInfo(1)];
    const bootstrap = { clusterId: "c2", clusterName: "new", at: minute(9), members };
    const restored = restoreState(cluster.state, bootstrap);

    expect(restored.records(SCHEDULE_HEALTH).get("nightly")).toEqual(health);
  });

  test("is not ended by a clock that is set back", () => {
    const cluster = new Watched(RULES);

    cluster.reviewAt(5);
    cluster.reviewAt(1);

    expect(cluster.messages).toEqual(["no_success_for firing"]);
  });
});

describe("running_for", () => {
  test("also watches a rerun", () => {
    const cluster = new Watched({ runningForMillis: MINUTE });
    cluster.fireAt(1);
    cluster.end(job(1), 1);
    cluster.rerun(job(1), 11);
    cluster.begin(job(11));

    cluster.reviewAt(2);

    expect(cluster.messages).toEqual(["running_for firing"]);
  });

  test("counts from the first step's start, does not stop the run, and ends with it", () => {
    const jobs = [step({ name: "a" }), step({ name: "b", after: ["a"] })];
    const cluster = new Watched({ runningForMillis: 10 * MINUTE }, { jobs });
    const [a, b] = [elementId(job(1), 0), elementId(job(1), 1)];
    cluster.fireAt(1);
    cluster.now = minute(5);
    cluster.end(a);
    cluster.now = minute(8);
    cluster.begin(b);
    cluster.fireAt(14);
    expect(cluster.messages).toEqual([]);

    cluster.reviewAt(15);
    expect(cluster.messages).toEqual(["running_for firing"]);
    expect(cluster.state.jobs.get(b)).toMatchObject({ state: "running", reason: "" });

    cluster.end(b, 1);
    cluster.reviewAt(16);
    expect(cluster.messages).toEqual(["running_for firing", "running_for resolved"]);
  });
});

describe("without any rule", () => {
  test.each([...OVERLAPS])(
    "a run that never starts raises one alert with overlap %s",
    (overlap) => {
      const cluster = new Watched({}, { overlap });

      for (const number of [1, 2, 3]) cluster.fireAt(number);
      expect(cluster.messages).toEqual(["stuck firing"]);
      expect(cluster.health.misses.stuck).toBe(overlap === "skip" ? 2 : 0);

      cluster.begin(job(overlap === "replace" ? 3 : 1));
      cluster.reviewAt(3);
      expect(cluster.messages).toEqual(["stuck firing", "stuck resolved"]);
    },
  );

  test("an array whose elements never start raises the alert", () => {
    const cluster = new Watched({}, { jobs: [step({ array: 3 })] });

    cluster.fireAt(1);
    cluster.fireAt(2);

    expect(cluster.messages).toEqual(["stuck firing"]);
  });

  test("a run whose node is lost raises the alert", () => {
    const cluster = new Watched();
    cluster.fireAt(1);
    cluster.begin(job(1));
    cluster.fireAt(2);
    expect(cluster.messages).toEqual([]);

    cluster.mark(1, "lost");
    cluster.fireAt(3);
    cluster.reviewAt(3);
    expect(cluster.messages).toEqual(["stuck firing"]);
  });

  describe.each([...OVERLAPS])("with overlap %s, a lost node raises the alert", (overlap) => {
    const kinds = [{}, { on_lost: "wait" }, { array: 3 }, { array: 3, on_lost: "wait" }];

    test.each(kinds)("during a run of %j", (fields) => {
      const watch = (liveness: "alive" | "lost") => {
        const cluster = new Watched({}, { overlap, jobs: [step(fields)] }, PERSONAL_LEVEL);
        cluster.fireAt(1);
        cluster.begin("array" in fields ? elementId(job(1), 0) : job(1));
        cluster.mark(1, liveness);
        for (const number of [2, 3, 4]) cluster.fireAt(number);
        return cluster.messages;
      };

      expect(watch("alive")).toEqual([]);
      expect(watch("lost")).toEqual(["stuck firing"]);
    });

    test.each(["alive", "drained", "lost"])("between two elements, unless alive: %s", (status) => {
      const cluster = new Watched({}, { overlap, jobs: [step({ array: 3 })] }, PERSONAL_LEVEL);
      cluster.fireAt(1);
      cluster.end(elementId(job(1), 0));
      if (status === "lost") cluster.mark(1, status);
      if (status === "drained")
        cluster.run({ kind: "drain-node", nodeId: node(1), deadlineMillis: 0, message: "" });

      cluster.fireAt(2);
      if (status !== "alive") cluster.fireAt(3);

      expect(cluster.messages).toEqual(status === "alive" ? [] : ["stuck firing"]);
    });
  });

  test("a run that its node does not pick up raises the alert", () => {
    const cluster = new Watched();
    cluster.fireAt(1);
    cluster.assign(1);

    cluster.fireAt(2);

    expect(cluster.messages).toEqual(["stuck firing"]);
  });

  test("a waiting rerun that holds up the schedule raises the alert", () => {
    const cluster = new Watched();
    cluster.fireAt(1);
    cluster.end(job(1), 1);
    cluster.rerun(job(1), 11);

    cluster.fireAt(2);

    expect(cluster.messages).toEqual(["stuck firing"]);
  });

  test("runs that are caught up together are not stuck", () => {
    const cluster = new Watched({}, { overlap: "queue", catchUpMax: 5 });
    cluster.now = minute(3);

    for (const number of [1, 2, 3]) cluster.fire(number);

    expect(cluster.messages).toEqual([]);
  });

  test("rejected runs raise one alert", () => {
    const cluster = new Watched();
    cluster.submit(99);
    cluster.run({ kind: "set-quota", user: "alice", running: 0, jobs: 1, share: 0 });

    cluster.fireAt(1);
    cluster.fireAt(2);
    expect(cluster.messages).toEqual(["refused firing"]);
    expect(cluster.health.misses.refused).toBe(2);

    cluster.run({ kind: "set-quota", user: "alice", running: 0, jobs: 0, share: 0 });
    cluster.fireAt(3);
    cluster.end(job(3), 1);
    cluster.fireAt(4);
    expect(cluster.messages).toEqual(["refused firing", "refused resolved"]);
  });

  test("missed runs are counted and reported, unless the schedule was paused", () => {
    const cluster = new Watched();
    cluster.catchUp(1, 4);
    cluster.end(job(4));

    cluster.pause(true);
    cluster.now = (minute(9) - 1) as UnixMillis;
    cluster.pause(false);
    cluster.catchUp(5, 9);

    expect(cluster.messages).toEqual(["missed firing", "missed resolved"]);
    expect(cluster.health.misses.missed).toBe(3);
  });

  test("each target gets one message, and a target for successes none", () => {
    const notify = ["command", { to: "https://example.com/ping", when: "success" }];
    const jobs = [step({ name: "a", notify }), step({ name: "b", notify })];
    const cluster = new Watched({}, { jobs });

    cluster.fireAt(1);
    cluster.fireAt(2);

    expect(cluster.messages).toEqual(["stuck firing"]);
  });

  test("nothing is recorded below feature level 5", () => {
    const cluster = new TestSchedule({ jobs: [step()] }, 4);

    cluster.fire(1);
    cluster.fire(2);

    expect(cluster.state.records(SCHEDULE_HEALTH).size).toBe(0);
    expect(cluster.state.records(NOTIFICATION).size).toBe(0);
  });
});

describe("failing", () => {
  const RULES = { alertFailing: true };
  const watched = (order: Partial<ScheduleSpec> = {}) => new Watched(RULES, order, V1_LEVEL);

  /** `job` for a job's own notification, and `+job` for an alert that includes one. */
  const sent = ({ state }: Watched): readonly string[] =>
    [...state.records(NOTIFICATION).values()].map((notification) => {
      const subject = storedContent(notification)?.subject;
      return subject?.kind === "alert"
        ? `${subject.alert.state}${subject.job ? "+job" : ""}`
        : "job";
    });

  function runAll(cluster: Watched, exitCodes: readonly number[], first = 1): void {
    for (const [i, exitCode] of exitCodes.entries()) {
      cluster.fireAt(first + i);
      cluster.end(job(first + i), exitCode);
      cluster.reviewAt(first + i);
    }
  }

  test("reports the first failure and the recovery of each series", () => {
    const cluster = watched();

    runAll(cluster, [0, 1, 1, 1, 0, 0, 1]);

    expect(sent(cluster)).toEqual(["firing+job", "resolved", "firing+job"]);
  });

  test("is ignored below its feature level", () => {
    const cluster = new Watched(RULES, {}, V1_LEVEL - 1);

    runAll(cluster, [1, 1]);

    expect(sent(cluster)).toEqual(["job", "job"]);
  });

  test("reports a flow once, and is not ended by a step that succeeds", () => {
    const cluster = watched({
      jobs: [step({ name: "a" }), step({ name: "b" }), step({ name: "c" })],
    });

    for (const number of [1, 2]) {
      cluster.fireAt(number);
      for (const [i, jobId] of cluster.schedule.running.entries()) cluster.end(jobId, 2 - i);
    }

    expect(sent(cluster)).toEqual(["firing+job"]);
  });

  test("does not replace the notifications of a receiver that wants every run", () => {
    const cluster = watched({ jobs: [step({ notify: { to: "command", when: "any" } })] });

    runAll(cluster, [1, 1]);

    expect(sent(cluster)).toEqual(["firing", "job", "job"]);
  });

  test("does not begin for a step that may fail", () => {
    const jobs = [scheduledJob({ ...specOfFile({}), allowFailure: true })];
    const cluster = watched({ jobs });

    runAll(cluster, [1]);

    expect(cluster.messages).toEqual([]);
  });

  test("continues when the schedule is applied again, and ends with its rule", () => {
    const cluster = watched();
    runAll(cluster, [1]);

    cluster.put(RULES);
    runAll(cluster, [1], 2);
    cluster.put({});
    runAll(cluster, [1], 3);

    expect(sent(cluster)).toEqual(["firing+job", "resolved", "job"]);
  });

  test("leaves the failures of a paused schedule to their own notifications", () => {
    const cluster = watched();
    cluster.fireAt(1);

    cluster.pause(true);
    cluster.end(job(1), 1);

    expect(sent(cluster)).toEqual(["job"]);
  });
});
