import { describe, expect, test } from "bun:test";
import { taskRequest } from "../../executor/task-request.ts";
import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { NOTIFICATION, storedContent } from "../../state/notifications/notification.ts";
import { node } from "../../state/testing/test-cluster.ts";
import { minute, putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";
import { specOfFile, Watched } from "../../state/testing/watched.ts";
import { healthMessage } from "../api/alerts.ts";
import { runAt } from "../state/runs/read-runs.ts";
import type { ScheduledJob } from "../state/schedule.ts";
import { reviewSchedule } from "./due-alerts.ts";

const PATTERN = { here: "/srv", artifacts: ["*.csv"] };
const REMEDY = "replace it with outputs: required, and write the files to $NL_OUTPUTS";

/** Files cannot have the removed fields, so those are added afterwards. */
const step = (name: string, stored: Partial<JobSpec> = {}): ScheduledJob =>
  scheduledJob({ ...specOfFile({ name }), ...stored });

const isReady = ({ state, reason }: Job): boolean => state === "pending" && reason !== "blocked";

class Stored extends Watched {
  /** The names of the steps whose command was started. */
  readonly started: string[] = [];

  define(...jobs: readonly ScheduledJob[]): void {
    this.run(putNightly({ jobs }));
  }

  /** As a leader that has just started. */
  review(): void {
    for (let round = 0; round < 3; round++) {
      const { state: view, schedule, health, now } = this;
      const observations = { firstSeen: () => now, isSettling: true };
      const review = reviewSchedule({ view, schedule, health, now }, now, observations);
      if (review) this.run({ kind: "set-alerts", reviews: [review], seenIndex: view.appliedIndex });
    }
  }

  /** Each step that the executor lets start exits with 0. */
  runAll(): void {
    const next = () => this.state.jobs.values().find(isReady);
    for (let job = next(); job !== undefined; job = next()) this.#execute(job);
  }

  #execute({ id: jobId, spec }: Job): void {
    const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
    this.run({ kind: "assign-attempts", assignments: [assignment] });
    const [attempt] = this.state.attemptsOf(jobId);
    assert(attempt !== undefined, "the node takes the job");
    const request = taskRequest(this.state, attempt, { clusterId: "c", specOf });
    if (request?.missing === undefined) this.started.push(specOf(spec).name);
    this.reportAttempt(
      attempt,
      request?.missing ? { end: "not-started" } : { end: "exited", exitCode: 0 },
    );
  }

  get details(): readonly string[] {
    return [...this.state.records(NOTIFICATION).values()].flatMap((one) => {
      const subject = storedContent(one)?.subject;
      return subject?.kind === "alert" ? subject.alert.detail : [];
    });
  }
}

describe.each([OLDEST_LEVEL, FEATURE_LEVEL])(
  "a stored step with a removed field, at level %d",
  (level) => {
    const stored = (...jobs: readonly ScheduledJob[]) => new Stored({}, { jobs }, level);

    test.each<[string, Partial<JobSpec>, string]>([
      ["artifacts", PATTERN, REMEDY],
      ["artifacts and allow_failure", { ...PATTERN, allowFailure: true }, REMEDY],
      ["a result file", { here: "/srv", result: "out.json" }, "result: {from: stdout}"],
    ])("with %s raises stuck before any run, until it is corrected", (_, fields, remedy) => {
      const cluster = stored(step("export", fields));

      cluster.review();
      const [listed] = healthMessage(cluster.state, "nightly").alerts;
      cluster.define(step("export", { here: "/srv", outputs: "required" }));
      cluster.review();

      expect(cluster.messages).toEqual(["stuck firing", "stuck resolved"]);
      expect(cluster.details[0]).toStartWith("step export cannot run: ");
      expect(cluster.details[0]).toContain(remedy);
      expect(listed?.detail).toBe(cluster.details[0]);
      expect(cluster.health.alerts).toEqual([]);
    });

    test.each<[string, Partial<JobSpec>]>([
      ["patterns in a sandbox", { artifacts: ["*.csv"] }],
      ["only resumes", { here: "/srv", resumes: true }],
    ])("is not reported for %s", (_, fields) => {
      const cluster = stored(step("export", fields));

      cluster.review();
      cluster.fireAt(1);
      cluster.runAll();

      expect(cluster.messages).toEqual([]);
      expect(cluster.started).toEqual(["export"]);
    });

    test("names the remaining step after another was corrected", () => {
      const cluster = stored(step("a", PATTERN), step("b", PATTERN));

      cluster.review();
      cluster.define(step("a"), step("b", PATTERN));
      cluster.review();

      expect(cluster.details).toHaveLength(2);
      expect(cluster.details[0]).toEndWith("; also change b");
      expect(cluster.details[1]).toStartWith("step b cannot run: ");
    });

    test("keeps its alert during a pause, and loses it with the schedule", () => {
      const cluster = stored(step("export", PATTERN));

      cluster.pause(true);
      cluster.review();
      const duringPause = cluster.messages;
      cluster.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: false });

      expect(duringPause).toEqual(["stuck firing"]);
      expect(cluster.messages).toEqual(["stuck firing", "stuck resolved"]);
    });

    test("fails unstarted, and so fails its run", () => {
      const cluster = stored(step("export", PATTERN), step("load"));

      cluster.fireAt(1);
      cluster.runAll();

      expect(cluster.started).toEqual(["load"]);
      expect(runAt(cluster.state, cluster.schedule, minute(1))?.state).toBe("failed");
    });

    test("does not stop a run in which it has completed before the upgrade", () => {
      const after = [{ job: "export", when: "success" }] as const;
      const cluster = stored(
        step("export", { ...PATTERN, allowFailure: true }),
        step("load", { after }),
      );
      cluster.fireAt(1);
      const [first] = cluster.schedule.running;

      if (first) cluster.end(first);
      cluster.runAll();

      expect(cluster.started).toEqual(["load"]);
      expect(runAt(cluster.state, cluster.schedule, minute(1))?.state).toBe("completed");
    });
  },
);
