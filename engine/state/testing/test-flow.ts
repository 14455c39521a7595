import { assert } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { Outcome } from "../command.ts";
import { bindFlow } from "../flows/bind-flow.ts";
import { type Flow, flowById } from "../flows/flow.ts";
import type { FlowState } from "../flows/flow-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { flowState } from "../lineage/flow-outcome.ts";
import type { StoredJob } from "../store/state-store.ts";
import { taskSpec } from "../tasks/task-spec.ts";
import { node, reportOf, specWith, type TestCluster } from "./test-cluster.ts";

export type TestSteps = Readonly<Record<string, Partial<JobSpec>>>;

export function submitSteps(cluster: TestCluster, flowId: string, steps: TestSteps): TestFlow {
  const jobs = Object.entries(steps).map(([name, change]) => ({
    name,
    spec: specWith({ name, ...change }),
  }));
  const bound = bindFlow({ flowId, name: "test", jobs });
  assert(bound.ok, "a test's flow is valid");
  const outcome = cluster.run({ kind: "submit-flow", flow: bound.value, mayUseAll: false });
  assert(outcome.kind === "ok", "a test's flow is accepted");
  return new TestFlow(cluster, flowId);
}

/** A flow in a `TestCluster`, whose steps are addressed by name. */
export class TestFlow {
  readonly #cluster: TestCluster;
  readonly id: string;

  constructor(cluster: TestCluster, id: string) {
    this.#cluster = cluster;
    this.id = id;
  }

  get record(): Flow {
    const flow = flowById(this.#cluster.state, this.id);
    assert(flow !== undefined, "a test asks for a flow that exists");
    return flow;
  }

  get state(): FlowState {
    return flowState(this.#cluster.state, this.record);
  }

  /** By step: the reason of a pending or skipped job, else its state. */
  get words(): Readonly<Record<string, string>> {
    const words = this.record.jobs.map(({ name, jobId }) => {
      const { state = "removed", reason = "" } = this.#cluster.state.jobs.get(jobId) ?? {};
      return [name, state === "pending" || reason === "skipped" ? reason : state];
    });
    return Object.fromEntries(words);
  }

  idOf(step: string): JobId {
    const member = this.record.jobs.find(({ name }) => name === step);
    assert(member !== undefined, "a test asks for a step that exists");
    return member.jobId;
  }

  job(step: string): StoredJob {
    const job = this.#cluster.state.jobs.get(this.idOf(step));
    assert(job !== undefined, "a test asks for a job that exists");
    return job;
  }

  /** The `NL_FLOW_STATE` that the step's task gets. */
  stateSeenBy(step: string): string | undefined {
    const job = this.job(step);
    return taskSpec(this.#cluster.state, job, specOf(job.spec)).env["NL_FLOW_STATE"];
  }

  start(step: string, nodeId = node(1)): void {
    const { id: jobId, run, reason } = this.job(step);
    assert(reason === "queued", `${step} may start`);
    const number = (run?.attempt ?? 0) + 1;
    const assignments = [{ jobId, number, nodeId, cause: run?.cause ?? "first" }];
    this.#cluster.run({ kind: "assign-attempts", assignments });
  }

  /** Starts the step first if it is queued. */
  finish(step: string, exitCode: number): void {
    if (this.job(step).state === "pending") this.start(step);
    const attempt = this.#cluster.state.attemptsOf(this.idOf(step)).at(-1);
    assert(attempt !== undefined, `${step} has started`);
    const reports = [reportOf(attempt, { end: "exited", exitCode })];
    this.#cluster.run({ kind: "report-attempts", reports });
  }

  cancel(step: string): Outcome {
    return this.#cluster.run({ kind: "cancel-job", jobId: this.idOf(step) });
  }

  remove(step: string): void {
    this.#cluster.run({ kind: "collect-jobs", jobIds: [this.idOf(step)], rule: "room" });
  }

  timeOut(): void {
    this.#cluster.run({ kind: "time-out-flow", flowId: this.id });
  }
}
