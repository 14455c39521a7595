import { assert } from "../../../lib/assert.ts";
import { ok, type Result } from "../../../lib/result.ts";
import type { NlError } from "../../../model/error-code.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { jobInputs } from "../../../scheduler/inputs/job-inputs.ts";
import type { Job } from "../../../state/cluster-state.ts";
import { bindFlow } from "../../../state/flows/bind-flow.ts";
import { type Flow, flowById } from "../../../state/flows/flow.ts";
import { isUnsuccessful } from "../../../state/flows/flow-progress.ts";
import { stepsOf } from "../../../state/flows/flow-state.ts";
import { indexesOf } from "../../../state/jobs/element-id.ts";
import { isArray } from "../../../state/jobs/job-kinds.ts";
import { decodeSpec } from "../../../state/jobs/spec-codec.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { stepRuns } from "../../../state/lineage/latest-runs.ts";
import { job, node, reportOf, TestCluster } from "../../../state/testing/test-cluster.ts";
import { type Plan, planRerun, type RerunRequest } from "../plan-rerun.ts";

type Request = Partial<Omit<RerunRequest, "definition">> & { readonly file?: readonly JobSpec[] };

export const namedSpecs = (file: readonly JobSpec[]) =>
  file.map((spec) => ({ name: spec.name, spec }));

/** A flow and its reruns. The result of a job is a hash of its command and of its inputs. */
export class RerunCluster extends TestCluster {
  /** The newest flow. */
  flowId = "";
  readonly #results = new Map<string, string>();
  #flows = 0;

  constructor(featureLevel: number) {
    super({ nodes: 1, featureLevel });
  }

  get flow(): Flow {
    const flow = flowById(this.state, this.flowId);
    assert(flow !== undefined, "a test has submitted a flow");
    return flow;
  }

  submitFile(file: readonly JobSpec[]): void {
    this.flowId = job(++this.#flows);
    const bound = bindFlow({ flowId: this.flowId, name: "etl", jobs: namedSpecs(file) });
    assert(bound.ok, "a test's flow is valid");
    this.run({ kind: "submit-flow", flow: bound.value, mayUseAll: false });
  }

  plan({ file, ...request }: Request): Result<Plan, NlError> {
    const definition = file === undefined ? null : namedSpecs(file);
    const defaults = { onlyFailed: false, fromSteps: [], onlyStep: "", flowId: job(++this.#flows) };
    return planRerun(this.state, this.flow, { ...defaults, ...request, definition });
  }

  /** Returns the elements that run, by step. A single job is element 0. */
  rerun(request: Request): Result<ReadonlyMap<string, readonly number[]>, NlError> {
    const plan = this.plan(request);
    if (!plan.ok) return plan;
    const { flow } = plan.value;
    const outcome = this.run({ kind: "submit-flow", flow, mayUseAll: false });
    assert(outcome.kind === "ok", "a planned rerun is accepted");
    this.flowId = flow.flowId;
    const runs = flow.jobs.map(({ name, spec }) => {
      const decoded = decodeSpec(spec);
      const array = decoded.ok ? decoded.value.array : null;
      return [name, array === null ? [0] : indexesOf(array)] as const;
    });
    return ok(new Map(runs));
  }

  /** Runs jobs until none is queued. Returns those that completed, as `STEP/INDEX`. */
  runJobs(fails: (name: string) => boolean = () => false): ReadonlySet<string> {
    const completed = new Set<string>();
    for (let queued = this.#queued(); queued.length > 0; queued = this.#queued()) {
      for (const one of queued) {
        const name = `${specOf(one.spec).name}/${one.links?.index ?? 0}`;
        const exitCode = Number(fails(name));
        this.#runJob(one, exitCode);
        if (exitCode === 0) completed.add(name);
      }
    }
    return completed;
  }

  unsuccessfulSteps(): ReadonlySet<string> {
    const steps = stepsOf(this.state, this.flow);
    const members = this.flow.jobs.filter((_, i) => steps[i] && isUnsuccessful(steps[i]));
    return new Set(members.map(({ name }) => name));
  }

  /** The outcome and the results of each step of the file. */
  results(file: readonly JobSpec[]): readonly unknown[] {
    return file.map(({ name, array }) => {
      const position = this.flow.jobs.findIndex((member) => member.name === name);
      const runs = stepRuns(this.state, this.flow.jobs[position]?.jobId ?? job(0));
      const ids =
        array === null
          ? [runs.latest.id]
          : indexesOf(array).map((i) => this.state.element(runs.runWith(i).id, i)?.id);
      const { status } = stepsOf(this.state, this.flow)[position] ?? {};
      return [name, status, ids.map((id) => this.#results.get(id ?? ""))];
    });
  }

  #queued(): readonly Job[] {
    return [...this.state.jobs.values()].filter(
      (one) => one.state === "pending" && one.reason === "queued" && !isArray(one),
    );
  }

  #runJob(one: Job, exitCode: number): void {
    const inputs = jobInputs(this.state, one)
      .flatMap(({ parts }) => parts)
      .flatMap(({ directory, jobId }) =>
        this.#results.has(jobId) ? `${directory}=${this.#results.get(jobId)}` : [],
      );
    const text = JSON.stringify([specOf(one.spec).command, one.links?.index, inputs.sort()]);
    if (exitCode === 0) this.#results.set(one.id, Bun.hash(text).toString(36));
    const assignment = { jobId: one.id, number: 1, nodeId: node(1), cause: "first" } as const;
    this.run({ kind: "assign-attempts", assignments: [assignment] });
    const [attempt] = this.state.attemptsOf(one.id);
    assert(attempt !== undefined, "a queued job can be assigned");
    this.run({
      kind: "report-attempts",
      reports: [reportOf(attempt, { end: "exited", exitCode })],
    });
  }
}
