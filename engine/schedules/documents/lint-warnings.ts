import { type FailedCheck, warningTexts } from "../../documents/checks.ts";
import { type NamedStep, StepGraph } from "../../documents/flows/step-graph.ts";
import { hasSeveralMachines } from "../../model/jobs/machine-list.ts";
import { hasCursor, outcomeChecks, type ReviewedSchedule } from "./outcome-checks.ts";

/** The checks of a schedule that only `nl validate --lint` runs. */
export function lintWarnings(schedule: ReviewedSchedule): readonly string[] {
  const checks = [...outcomeChecks(schedule), ...machineCopies(schedule)];
  const texts = warningTexts(checks, { accept: schedule.accept, isLint: true });
  return [...new Set(texts)].map((text) => `schedule ${schedule.name}: ${text}`);
}

/** Each attempt chooses its machine anew, and each machine may have its own copy of the directory. */
function machineCopies(schedule: ReviewedSchedule): FailedCheck[] {
  const { jobs, needs = [] } = schedule;
  const graph = new StepGraph(jobs);
  return jobs
    .filter(({ spec }) => hasSeveralMachines(spec.machine))
    .flatMap((step) =>
      [
        mayReadEarlierStep(step, graph) &&
          "a step can miss the files of an earlier one; pass them as outputs, and read $NL_INPUTS",
        hasCursor(schedule) &&
          "the cursor can pass rows that only the other copy has; load into a database server",
        needs.length > 0 &&
          `a run can miss the files of ${needs.join(", ")}; store them on a server`,
      ]
        .filter((risk) => risk !== false)
        .map((risk) => ({
          name: "machine-copy",
          sentence: `it can switch to another machine's copy of ${step.spec.here}, so ${risk}, or use shared storage`,
        })),
    );
}

const mayReadEarlierStep = (step: NamedStep, graph: StepGraph): boolean =>
  !step.spec.command.some((word) => word.includes("NL_INPUTS")) &&
  (step.spec.isFinally ? graph.steps : graph.upstreamOf(step)).some(
    (other) => other !== step && other.spec.here !== "",
  );
