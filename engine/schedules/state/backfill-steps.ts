import { err, ok, type Result } from "../../lib/result.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Outcome } from "../../state/command.ts";
import { flowFromWire, flowToWire, submitFlow } from "../../state/flows/submit-flow.ts";
import type { SubmittedFlow } from "../../state/flows/submitted-flow.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { advanceBackfill, withRun } from "./advance-backfill.ts";
import type { BackfillPlan } from "./backfill.ts";
import type { Schedule } from "./schedule.ts";
import { withOwnerRights } from "./start-run.ts";

/** Like `advance-backfill`, for a backfill that reruns steps. The leader planned the rerun. */
export type BackfillSteps = {
  readonly kind: "backfill-steps";
  readonly name: string;
  readonly backfillId: string;
  readonly instant: UnixMillis;
  readonly nextAt: UnixMillis | null;
  /** An error says why the run cannot be rerun, and stops the backfill. */
  readonly rerun: Result<SubmittedFlow, string>;
};

export type BackfillRun = Pick<BackfillPlan, "fromStep" | "onlyStep"> & {
  readonly at: UnixMillis;
  readonly flowId: JobId;
};

export type PlanBackfillRun = (
  view: ClusterView,
  schedule: Schedule,
  run: BackfillRun,
) => BackfillSteps["rerun"];

export const BACKFILL_STEPS: LogCommand<BackfillSteps, "backfillSteps"> = {
  kind: "backfill-steps",
  level: V1_LEVEL,
  encode: ({ rerun, ...body }) => ({
    ...body,
    nextAt: body.nextAt ?? undefined,
    flow: rerun.ok ? { ...flowToWire(rerun.value), mayUseAll: false } : undefined,
    error: rerun.ok ? "" : rerun.error,
  }),
  decode: ({ name, backfillId, instant, nextAt, flow, error }) => ({
    kind: "backfill-steps",
    name,
    backfillId,
    instant: instant as UnixMillis,
    nextAt: (nextAt ?? null) as UnixMillis | null,
    rerun: flow === undefined ? err(error) : ok(flowFromWire(flow)),
  }),
  describe: ({ name }) => `rerun steps in the backfill of schedule ${name}`,
  apply: applyBackfillSteps,
};

function applyBackfillSteps(applying: Applying, command: BackfillSteps): Outcome {
  const { rerun, nextAt } = command;
  return advanceBackfill(applying, command, (schedule, backfill, at) => {
    const rejection = rerun.ok
      ? withOwnerRights(applying, schedule, (mayUseAll) =>
          submitFlow(applying.inNameOf(schedule.principal), rerun.value, {
            mayUseAll,
            mayOverlap: true,
          }),
        )
      : { detail: rerun.error, isTemporary: false };
    const runId = (rerun.ok && rerun.value.run?.runId) || "";
    return withRun(backfill, { at, runId, nextAt }, rejection);
  });
}
