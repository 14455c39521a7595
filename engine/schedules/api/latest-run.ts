import type { GetRunResponse } from "../../../proto/gen/nl/v1/schedules.ts";
import type { ViewCall } from "../../api/operations/handler.ts";
import type { Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { notEmptyRunsBefore } from "../state/runs/read-runs.ts";
import { hasStarted } from "../state/runs/run-state.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { lastTime, waitingTimes } from "./find-run.ts";
import { describeRun } from "./get-run.ts";

/**
 * The latest run that has jobs, preferably one that is not empty. Once it has finished, it does not
 * stand in for a later time that waits, was rejected, or has lost its jobs.
 */
export function describeLatestRun(
  reading: ViewCall,
  name: string,
): Result<GetRunResponse, NlError> {
  const { view } = reading;
  const schedule = view.records(SCHEDULE).get(name);
  if (schedule !== undefined && lastTime(view, schedule) === 0) {
    const hint =
      schedule.when.kind === "at"
        ? `to cancel its only run: nl schedule rm ${name}; to start one now: nl schedule run ${name}`
        : `for its runs: nl schedule history ${name}; to start one: nl schedule run ${name}`;
    return failWith("not_found", `${name} is a schedule that has not run yet`, hint);
  }
  const stored = describeRun(reading, { name, date: "" });
  if (!stored.ok || schedule === undefined || stored.value.flow?.state === "running") return stored;
  const at = latestAttempt(view, schedule);
  const isLater = at > (stored.value.flow?.scheduledAt ?? 0);
  return isLater ? describeRun(reading, { name, date: new Date(at).toISOString() }) : stored;
}

function latestAttempt(view: ClusterView, schedule: Schedule): number {
  const run = notEmptyRunsBefore(view, schedule).find(
    (one) => hasStarted(one) || one.state === "refused",
  );
  return waitingTimes(schedule).reduce<number>((a, b) => Math.max(a, b), run?.at ?? 0);
}
