import type { JobStanding, OutOfDate } from "../../../proto/gen/nl/v1/jobs.ts";
import { changesOfJob } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { familyOf, memberOf } from "../../state/lineage/find-lineage.ts";
import { isDue, type StepOutcome, stepOf } from "../../state/lineage/flow-outcome.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { type Run, shapeOf } from "../../state/lineage/run.ts";
import { perState } from "../../state/per-state.ts";

/** A list needs it for each job of a flow. */
const jobCounts = perState(() => new Map<string, number>());

/** Steps that have not completed have no work that could be taken for current. */
export function outOfDateOf(
  step: StepOutcome,
  steps: readonly StepOutcome[],
): OutOfDate | undefined {
  if (step.status !== "completed" || step.outOfDate.length === 0 || step.rerun) return undefined;
  return { becauseOf: [...step.outOfDate], wasForced: isDue(step, steps) };
}

export function jobStanding(view: ClusterView, job: Job): JobStanding {
  const run = memberOf(view, job.id);
  const { lineage } = run;
  const found = stepOf(view, job);
  const runId = lineage.firstFlow || lineage.first.id;
  const count = (): number =>
    (found?.steps.map(({ own }) => own.lineage) ?? [lineage])
      .map((one) => one.latest().jobs.length)
      .reduce((sum, jobs) => sum + jobs, 0);
  const currentJobs = (found && jobCounts(view).get(runId)) ?? count();
  if (found !== undefined) jobCounts(view).set(runId, currentJobs);
  const isCurrent = isIn(lineage.latest(), run.id);
  const hasOutput = job.state === "completed" || !!job.links?.elements?.completed;
  return {
    runId,
    firstJobId: familyOf(view, run.id).lineages[0]?.first.id,
    flowId: found?.flow.id ?? "",
    step: found?.step.name ?? "",
    outOfDate: found && outOfDateOf(found.step, found.steps),
    isCurrent,
    currentJobs,
    runChanges: changesOfJob(view, job),
    holdsOutput: isCurrent && hasOutput && !isSuperseded(lineage.latest(), run),
  };
}

const isIn = ({ runs }: Generation, id: string): boolean => runs.some((run) => run.id === id);

/** Whether later reruns, which are still stored, have completed every element of this partial one. */
function isSuperseded(generation: Generation, run: Run): boolean {
  if (generation.sources.some(({ id }) => id === run.id)) return false;
  const indexes = shapeOf(run)?.only ?? [];
  const isRedone = (index: number): boolean => {
    const newest = generation.completedRunWith(index);
    return newest?.job !== undefined && newest.order > run.order;
  };
  return indexes.length > 0 && indexes.every(isRedone);
}
