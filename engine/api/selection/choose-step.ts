import type { FlowStep } from "../../../proto/gen/nl/v1/flows.ts";
import type { GetRunResponse } from "../../../proto/gen/nl/v1/schedules.ts";
import type { OneJob } from "../../../proto/gen/nl/v1/selection.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { resultName } from "../../model/files/artifact-paths.ts";
import { keepsFiles } from "../../model/files/outputs.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { ownRuns } from "../../state/lineage/latest-runs.ts";
import { resolveJob } from "../jobs/resolve-job.ts";

/** The latest job of the named step or element, or of the only step that has what is read. */
export function chooseStep(
  view: ClusterView,
  run: GetRunResponse,
  { step, reads }: OneJob,
): Result<Job, NlError> {
  const rejection = rejectWaiting(run);
  if (rejection !== null) return err(rejection);
  const [, name = step, index] = /^(.+)\/(\d+)$/.exec(step) ?? [];
  const fitting = run.steps.filter((one) => (step ? one.name === name : has(one, reads)));
  const candidates = fitting.length > 0 || step ? fitting : run.steps;
  const [chosen, other] = candidates;
  if (chosen?.job === undefined) {
    const message = `${runSubject(run)} has no step ${clip(cleanLine(name), 200)}`;
    return failWith("not_found", message, `its steps are: ${namesOf(run.steps)}`);
  }
  if (other !== undefined) {
    const message = `${runSubject(run)} has several steps: ${namesOf(candidates)}`;
    return failWith("invalid_argument", message, `set step to one of: ${namesOf(candidates)}`);
  }
  const job = resolveJob(view, chosen.job.id);
  return job.ok && index !== undefined ? latestElement(view, job.value, Number(index)) : job;
}

/** Null unless the run has no jobs yet. */
export function rejectWaiting(run: GetRunResponse): NlError | null {
  const { steps, waiting } = run;
  if (steps.length > 0 || waiting === undefined) return null;
  const message = cleanLine(`${runSubject(run)} is waiting for ${waiting.detail}`);
  return nlError("wrong_state", message, waiting.remedy);
}

export const runSubject = ({ flow, date }: GetRunResponse): string =>
  date
    ? `the run of ${flow?.schedule} for ${date}`
    : `flow ${cleanLine(flow?.name || `${flow?.id}`)}`;

const namesOf = (steps: readonly FlowStep[]): string =>
  cleanLine(steps.map(({ name }) => name).join(", "));

/** A deleted step may have had it. */
function has({ job }: FlowStep, reads: string): boolean {
  if (job?.spec === undefined || reads === "") return true;
  return reads === "result" ? resultName(job.spec) !== "" : keepsFiles(job.spec);
}

/** The latest run of an array may have only some of its elements. */
function latestElement(view: ClusterView, array: Job, index: number): Result<Job, NlError> {
  const element = view.element(ownRuns(view, array).runWith(index).id, index);
  if (element !== undefined) return ok(element);
  const message = `job ${array.id} has no element ${index}, or its latest run has been deleted`;
  return failWith("not_found", message, `nl ps --all --array ${array.id}`);
}
