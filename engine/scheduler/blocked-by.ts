import type { JobId } from "../model/ids.ts";
import { awaitsApproval } from "../model/jobs/approval.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { runningStep } from "../state/flows/advance-flow.ts";
import { isStepFinished, type Step, stepDependencies } from "../state/flows/flow-progress.ts";
import { isJobFinished } from "../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../state/jobs/spec-of.ts";

/** What a blocked job waits for: its dependencies, then approval, then the job that holds its key. */
export function blockedBy(view: ClusterView, job: Job): string {
  const { after, concurrency, approve } = specOf(job.spec);
  if (awaitsApproval(job)) return `waits for approval (nl approve ${job.id}): ${approve}`;
  const ahead = view.upward.jobAhead(view, job);
  if (ahead !== undefined) return `waits for ${named(ahead)}, an earlier run of its schedule`;
  const open = after.flatMap(({ job: id }) => {
    const before = view.jobs.get(id as JobId);
    return before === undefined || isJobFinished(before) ? [] : [before];
  });
  const [first, ...more] = open;
  if (first !== undefined) {
    return `waits for ${named(first)}${more.length === 0 ? "" : ` and ${more.length} more`}`;
  }
  const step = stepAhead(view, job);
  if (step !== undefined) return `waits for ${named(step)}, an earlier step of its flow`;
  const holder = view.jobs.get(view.keyHolder(concurrency?.key ?? "") ?? job.id);
  return holder === undefined || holder.id === job.id
    ? "waits for other jobs"
    : `waits for ${named(holder)}, which holds the key ${concurrency?.key}`;
}

/** A `finally` step, or one with the condition `any`, also waits for steps that it does not name. */
function stepAhead(view: ClusterView, job: Job): Job | undefined {
  const running = runningStep(view, job);
  if (running?.step.status !== "waiting") return undefined;
  const { flow, progress, step } = running;
  const ahead = new Set(stepDependencies(step));
  for (const [position, other] of progress.steps.entries()) {
    if (step.isFinally && !other.isFinally) ahead.add(position);
  }
  // A set's iterator also visits what is added meanwhile.
  for (const position of ahead) {
    const other = progress.steps[position] as Step;
    if (!isStepFinished(other)) return view.jobs.get(flow.jobs[position]?.jobId as JobId);
    for (const before of stepDependencies(other)) ahead.add(before);
  }
  return undefined;
}

export const named = ({ id, spec }: Job): string => `${specOf(spec).name || "job"} (${id})`;
