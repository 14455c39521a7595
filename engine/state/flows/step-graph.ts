import type { JobId } from "../../model/ids.ts";
import { RecordHasher } from "../hash/record-hasher.ts";
import type { Flow } from "./flow.ts";
import { type FlowProgress, STEP_FIELD, stepDependencies } from "./flow-progress.ts";

/** What is derived from the parts of a running flow that never change. Steps are positions. */
export type StepGraph = {
  readonly positions: ReadonlyMap<JobId, number>;
  /** The steps that name each step. */
  readonly dependents: readonly (readonly number[])[];
  /** These depend on all other steps, without naming them. */
  readonly finallySteps: readonly number[];
  /** The hash of the members and of the steps without their statuses. */
  readonly hash: readonly [number, number];
};

/** All versions of a flow share its list of members. */
const graphs = new WeakMap<Flow["jobs"], StepGraph>();

export const stepGraph = ({ jobs }: Flow, { steps }: FlowProgress): StepGraph =>
  graphs.getOrInsertComputed(jobs, () => derive(jobs, steps));

/** Call it when the flow has finished, because its record keeps the list of members. */
export function forgetStepGraph({ jobs }: Flow): void {
  graphs.delete(jobs);
}

function derive(jobs: Flow["jobs"], steps: FlowProgress["steps"]): StepGraph {
  const positions = new Map<JobId, number>();
  const dependents = steps.map((): number[] => []);
  const hasher = new RecordHasher();
  hasher.begin(jobs.length);
  for (const [position, { name, jobId }] of jobs.entries()) {
    positions.getOrInsert(jobId, position);
    hasher.texts([name, jobId]);
  }
  for (const [position, step] of steps.entries()) {
    for (const dependency of stepDependencies(step)) dependents[dependency]?.push(position);
    STEP_FIELD.feed(hasher, { ...step, status: "waiting" });
  }
  const finallySteps = steps.flatMap(({ isFinally }, position) => (isFinally ? position : []));
  return { positions, dependents, finallySteps, hash: [hasher.low, hasher.high] };
}
