import { type NamedStep, StepGraph } from "../../engine/documents/flows/step-graph.ts";
import type { ReviewedSchedule } from "../../engine/documents/schedules/outcome-warnings.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { hasSeveralMachines } from "../../engine/model/machine-list.ts";

export type Failover = Pick<JobSpec, "here" | "machine"> & {
  /** How the job can miss earlier work, if each machine has its own copy of the directory. */
  readonly risks?: readonly string[];
};

/** The jobs that list several machines. Each attempt chooses its machine anew. */
export function failoversOf({ jobs, needs = [] }: ReviewedSchedule): readonly Failover[] {
  const graph = new StepGraph(jobs);
  const carries = jobs.some(({ spec }) => spec.carry);
  return jobs.flatMap((step) => {
    const { here, machine } = step.spec;
    if (!hasSeveralMachines(machine)) return [];
    const risks = [
      mayReadEarlierStep(step, graph) &&
        "a step can miss the files of an earlier one; pass them as artifacts, and read $NL_INPUTS",
      carries &&
        "the cursor can pass rows that only the other copy has; load into a database server",
      needs.length > 0 && `a run can miss the files of ${needs.join(", ")}; store them on a server`,
    ];
    return { here, machine, risks: risks.filter((risk) => risk !== false) };
  });
}

const mayReadEarlierStep = (step: NamedStep, graph: StepGraph): boolean =>
  !step.spec.command.some((word) => word.includes("NL_INPUTS")) &&
  (step.spec.isFinally ? graph.steps : graph.upstreamOf(step)).some(
    (other) => other !== step && other.spec.here !== "",
  );
