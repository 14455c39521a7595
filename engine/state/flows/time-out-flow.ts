import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { applyCancelJob } from "../jobs/cancel-job.ts";
import type { LogCommand } from "../log-command.ts";
import { type Flow, RUNNING_FLOW } from "./flow.ts";
import { isStepFinished } from "./flow-progress.ts";
import { followFlow } from "./follow-jobs.ts";

type TimeOutFlow = { readonly kind: "time-out-flow"; readonly flowId: string };

export const TIME_OUT_FLOW: LogCommand<TimeOutFlow, "timeOutFlow"> = {
  kind: "time-out-flow",
  level: PIPELINES_LEVEL,
  describe: ({ flowId }) => `time out flow ${flowId}`,
  apply: applyTimeOutFlow,
};

/** Null if the flow can no longer time out. `finally` steps have only their own timeouts. */
export function flowDeadline({ progress }: Flow): UnixMillis | null {
  if (progress === null || progress.deadline === null || progress.timedOut) return null;
  const isDone = progress.steps.every((step) => step.isFinally || isStepFinished(step));
  return isDone ? null : progress.deadline;
}

/** Cancels the released steps, which sends their notifications, and skips those that wait. */
function applyTimeOutFlow(applying: Applying, { flowId }: TimeOutFlow): Outcome {
  const flow = applying.state.records(RUNNING_FLOW).get(flowId);
  if (flow === undefined || flow.progress === null) return applying.done(true);
  const deadline = flowDeadline(flow);
  if (deadline === null || deadline > applying.at) return applying.done(true);
  for (const [position, { jobId }] of flow.jobs.entries()) {
    if (flow.progress.steps[position]?.status !== "released") continue;
    applyCancelJob(applying, { kind: "cancel-job", jobId });
  }
  followFlow(applying, { flow, progress: { ...flow.progress, timedOut: true } });
  return applying.done();
}
