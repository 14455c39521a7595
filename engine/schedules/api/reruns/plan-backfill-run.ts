import { rejectEntrySize } from "../../../api/flows/propose-flow.ts";
import { type Plan, planRerun } from "../../../api/reruns/plan-rerun.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import { localTime } from "../../../lib/time/local-time.ts";
import { failWith, type NlError } from "../../../model/error-code.ts";
import { mayAccess } from "../../../security/ownership.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import type { BackfillRun, PlanBackfillRun } from "../../state/backfill-steps.ts";
import { runAt } from "../../state/runs/read-runs.ts";
import type { Schedule } from "../../state/schedule.ts";
import { scheduledSpecs } from "../../state/start-run.ts";

/** Plans the rerun of steps in the latest run of one time, with the schedule's present jobs. */
export function backfillPlan(
  view: ClusterView,
  schedule: Schedule,
  { at, flowId, fromStep, onlyStep }: BackfillRun,
): Result<Plan, NlError> {
  const flow = flowById(view, runAt(view, schedule, at)?.flowId ?? "");
  const time = localTime(at, schedule.timezone);
  if (flow === undefined) {
    const hint = "choose another range, or backfill that time with all steps first";
    return failWith("not_found", `schedule ${schedule.id} has no stored run for ${time}`, hint);
  }
  if (!mayAccess(schedule, flow)) {
    const message = `the run for ${time} belongs to a former owner of schedule ${schedule.id}`;
    return failWith("forbidden", message, "backfill that time with all steps and --rerun");
  }
  const plan = planRerun(view, flow, {
    flowId,
    onlyFailed: false,
    fromSteps: fromStep === "" ? [] : [fromStep],
    onlyStep,
    definition: scheduledSpecs(schedule.jobs),
  });
  const error = plan.ok ? rejectEntrySize(plan.value.flow) : plan.error;
  return error === null ? plan : err(inRun(error, time));
}

export const inRun = (error: NlError, time: string): NlError => ({
  ...error,
  message: `the run for ${time}: ${error.message}`,
});

export const planBackfillRun: PlanBackfillRun = (view, schedule, run) => {
  const plan = backfillPlan(view, schedule, run);
  return plan.ok ? ok(plan.value.flow) : err(plan.error.message);
};
