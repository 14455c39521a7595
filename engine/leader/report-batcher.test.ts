import { describe, expect, test } from "bun:test";
import { taskRequest } from "../executor/task-request.ts";
import { assert } from "../lib/assert.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../model/feature-level.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { runAt } from "../schedules/state/runs/read-runs.ts";
import { outcomeOf } from "../schedules/state/runs/run-outcome.ts";
import { SCHEDULE } from "../schedules/state/schedule.ts";
import { firingIds } from "../schedules/state/start-run.ts";
import type { CommandBody } from "../state/command.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { node as nodeNumbered, reportOf } from "../state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../state/testing/test-schedule.ts";
import { specOfFile } from "../state/testing/watched.ts";
import { LedCluster, numbered, registration } from "./testing/led-cluster.ts";

type Step = Partial<JobSpec> & { readonly name: string };

const PATTERN = { here: "/srv", artifacts: ["*.csv"] };
const OPTIONAL = { name: "extract", ...PATTERN, allowFailure: true };
const load = (when: "success" | "any"): Step => ({
  name: "load",
  after: [{ job: "extract", when }],
});

/** Runs a stored schedule once. A step that the executor lets start exits with 0, unless `cannotStart`. */
function runOnce(level: number, steps: readonly Step[], cannotStart = "") {
  const cluster = new LedCluster(1, level);
  const { node, duties } = cluster.leading();
  const { replica } = node;
  const propose = (body: CommandBody): void => {
    replica.propose({ principal: "user/alice", body }, () => {});
    cluster.world.advance(20);
  };
  const capacity = { cpuMillis: 64_000, memoryBytes: 2 ** 36, slots: 8 };
  duties.register({ ...registration("n1", level), ...capacity }, () => {});
  const jobs = steps.map((step) => scheduledJob({ ...specOfFile({ name: step.name }), ...step }));
  propose({ ...putNightly({ jobs }), paused: true });
  const schedule = replica.view.records(SCHEDULE).get("nightly");
  assert(schedule !== undefined, "the schedule is stored");
  const [flowId, instant] = [numbered(1), replica.time()];
  propose({
    kind: "fire-schedule",
    name: schedule.id,
    revision: schedule.revision,
    cause: "asked",
    instant,
    nextAt: null,
    missedAt: null,
    jobIds: firingIds(flowId, jobs.length),
    flowId,
    mayChangeAny: false,
  });
  for (let round = 0; round < 4; round++) {
    const { view } = replica;
    // The node has no account for here, so the scheduler passes these jobs over.
    for (const { id: jobId, state, reason } of [...view.jobs.values()]) {
      const assignment = { jobId, number: 1, nodeId: nodeNumbered(1), cause: "first" } as const;
      if (state === "pending" && reason !== "blocked")
        propose({ kind: "assign-attempts", assignments: [assignment] });
    }
    const assigned = [...view.jobs.values()].filter(({ state }) => state === "assigned");
    const reports = assigned.flatMap(({ id, spec }) =>
      view.attemptsOf(id).map((attempt) => {
        const detail = taskRequest(view, attempt, { clusterId: "c", specOf })?.missing ?? "";
        return detail !== "" || specOf(spec).name === cannotStart
          ? reportOf(attempt, { end: "not-started", detail })
          : reportOf(attempt, { end: "exited", exitCode: 0 });
      }),
    );
    duties.report(reports, () => {});
    cluster.world.advance(200);
  }
  return {
    outcome: outcomeOf(runAt(replica.view, schedule, instant)),
    details: [...replica.view.jobs.values()].map(({ run }) => run?.detail).join(),
  };
}

describe.each([OLDEST_LEVEL, FEATURE_LEVEL])("at level %d", (level) => {
  test.each<[string, readonly Step[]]>([
    ["alone", [OPTIONAL]],
    ["before a step that it skips", [OPTIONAL, load("success")]],
    ["before a step that starts anyway", [OPTIONAL, load("any")]],
    ["beside another step", [OPTIONAL, { name: "other" }]],
    ["beside another with allow_failure", [OPTIONAL, { name: "other", allowFailure: true }]],
    ["in finally", [{ name: "other" }, { ...OPTIONAL, isFinally: true }]],
    ["as an array", [{ ...OPTIONAL, array: specOfFile({ name: "extract", array: 2 }).array }]],
  ])("a step with a removed field and allow_failure fails its run: %s", (_, steps) => {
    const { outcome, details } = runOnce(level, steps);

    expect(outcome).toBe("failed");
    expect(details).toContain("outputs: required");
  });

  test("allow_failure covers a step that does not start for another cause", () => {
    const steps = [{ name: "extract", allowFailure: true }, load("any")];

    expect(runOnce(level, steps, "extract").outcome).toBe("completed");
  });
});
