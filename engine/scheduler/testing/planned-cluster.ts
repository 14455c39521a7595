import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { chooseAnchor } from "../../schedules/scheduler/choose-anchor.ts";
import type { FireSchedule } from "../../schedules/state/fire-schedule.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import { firingIds } from "../../schedules/state/start-run.ts";
import type { RegisterNode } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, nodeInfo, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { minute } from "../../state/testing/test-schedule.ts";
import { PLAN_LIMITS, type PlanInput, plan } from "../plan.ts";

/** A state with the real scheduler, in which jobs end in the order of their starts. */
export class PlannedCluster extends TestCluster {
  readonly suspects = new Set<NodeId>();
  readonly lowOnDisk = new Set<NodeId>();
  readonly #running: JobId[] = [];

  constructor(nodes: readonly Partial<RegisterNode>[], featureLevel = FEATURE_LEVEL) {
    super({ nodes: nodes.length, featureLevel });
    for (const [at, change] of nodes.entries()) {
      this.run({ kind: "register-node", node: nodeInfo(at + 1, { featureLevel, ...change }) });
    }
  }

  get input(): PlanInput {
    const { state: view, now, suspects, lowOnDisk } = this;
    const health = { suspects, lowOnDisk, unanswering: suspects };
    return { view, now, ...health, inFlight: [], policy: "least-loaded", limits: PLAN_LIMITS };
  }

  /** Submits the jobs with the numbers `from` to `to` in one entry. */
  batch(user: string, [from, to]: readonly [number, number], change: Partial<JobSpec> = {}): void {
    const spec = encodeSpec(specWith(change));
    const jobs = Array.from({ length: to - from + 1 }, (_, i) => ({ jobId: job(from + i), spec }));
    this.change({ kind: "submit-jobs", jobs }, { principal: `user/${user}` });
  }

  /** Fires minute `number` of `nightly` as the leader does. The run has the job id of that number. */
  fire(number: number, change: Partial<FireSchedule> = {}): void {
    const schedule = this.state.records(SCHEDULE).get(change.name ?? "nightly");
    assert(schedule !== undefined, "the schedule of a test exists");
    this.run({
      kind: "fire-schedule",
      name: schedule.id,
      revision: schedule.revision,
      cause: "due",
      instant: minute(number),
      nextAt: minute(number + 1),
      missedAt: null,
      jobIds: firingIds(job(number), schedule.jobs.length),
      flowId: job(number),
      mayChangeAny: false,
      anchorId: chooseAnchor(this.state, schedule, this.now),
      ...change,
    });
  }

  /** Applies a plan, and returns the jobs that it starts. */
  fill(): JobId[] {
    const { assignments } = plan(this.input);
    this.run({ kind: "assign-attempts", assignments });
    const ids = assignments.map(({ jobId }) => jobId);
    this.#running.push(...ids);
    return ids;
  }

  /** Repeatedly ends the oldest job and plans. */
  cycle(count: number, exitCode = 0): JobId[] {
    return Array.from({ length: count }, () => {
      const attempt = this.state.attemptsOf(this.#running.shift() ?? job(0)).at(-1);
      if (attempt !== undefined) this.reportAttempt(attempt, { end: "exited", exitCode });
      return this.fill();
    }).flat();
  }
}
