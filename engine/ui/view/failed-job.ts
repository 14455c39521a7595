import type { ScheduleRun } from "../../client/client.ts";
import { cachedAttention } from "./attention.ts";
import { hasFailed } from "./job-rows.ts";
import type { Model } from "./model.ts";
import { failingStep, standingFailure } from "./runs/run-outcome.ts";
import { chosenSchedule, listedRuns, selectedRun } from "./schedule-selection.ts";
import { findJob, listedJobs, selectedJob } from "./selection.ts";
import type { UiState } from "./ui-state.ts";

/**
 * The job that explains the failure of the open schedule, flow or array: the selected one if it
 * has failed, or else the first. Null if the page shows no failure.
 */
export function failedJobId(ui: UiState, model: Model): string | null {
  if (ui.view === "runs") return failedJobOfSchedule(ui, model);
  if (ui.view !== "flow" && ui.view !== "array") return null;
  const failed = listedJobs(ui, model).filter(hasFailed);
  const selected = selectedJob(ui, model);
  return (failed.find(({ id }) => id === selected) ?? failed[0])?.id ?? null;
}

/** The array among these jobs, whose elements must be loaded; empty if it is none. */
export function failedArrayId(ui: UiState, model: Model): string {
  const job = findJob({ ...ui, detail: null }, model, failedJobId(ui, model) ?? "");
  return job?.elements?.failed ? job.id : "";
}

/** The run that makes the open schedule fail, unless another failed run is selected. */
function failedRun(ui: UiState): ScheduleRun | undefined {
  if (chosenSchedule(ui)?.state !== "failed") return undefined;
  const selected = selectedRun(ui);
  return selected?.state === "failed" ? selected : standingFailure(listedRuns(ui) ?? []);
}

/** The server names the step that began a failure. For another run, its record does. */
function failedJobOfSchedule(ui: UiState, model: Model): string | null {
  const run = failedRun(ui);
  const { failures } = cachedAttention(model);
  const step = run && (run.steps.find(({ jobId }) => failures.has(jobId)) ?? failingStep(run));
  return step?.jobId ?? null;
}

/** The job that a rerun applies to. The page of a schedule selects runs, so there it is the cause. */
export const jobToRepair = (ui: UiState, model: Model): string | null =>
  ui.view === "runs" ? failedJobId(ui, model) : selectedJob(ui, model);
