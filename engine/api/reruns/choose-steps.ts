import { OLDER_FILES_REASON } from "../../model/files/outputs.ts";
import type { Dependency, JobSpec } from "../../model/job-spec.ts";
import { isUnsuccessful } from "../../state/flows/flow-progress.ts";
import type { EarlierStep } from "./earlier-steps.ts";

/** Without any of these, every step runs. */
export type StepSelection = {
  readonly onlyFailed: boolean;
  readonly fromSteps: readonly string[];
  /** Empty = none. */
  readonly onlyStep: string;
};

/** A step of the new flow. */
export type WantedStep = {
  readonly name: string;
  /** `after` has only the edges of the graph. */
  readonly spec: Pick<JobSpec, "after" | "allowFailure" | "isFinally">;
  /** Null if it comes from a job that has been deleted. */
  readonly definition: JobSpec | null;
  readonly earlier: EarlierStep | undefined;
  /** The fields in which a new definition differs from the earlier one. */
  readonly changes: readonly string[];
};

export type Choice = {
  readonly reason: string;
  /** Of an array, only the elements that did not complete run. */
  readonly keepsElements: boolean;
};

export const selectsAll = ({ onlyFailed, fromSteps, onlyStep }: StepSelection): boolean =>
  !onlyFailed && fromSteps.length === 0 && onlyStep === "";

/** The steps that run, by name. `steps` are in topological order. `stale` ones have outdated files. */
export function chooseSteps(
  steps: readonly WantedStep[],
  selection: StepSelection,
  stale: ReadonlySet<string> = new Set(),
): ReadonlyMap<string, Choice> {
  if (selection.onlyStep !== "") return new Map([[selection.onlyStep, whole("selected")]]);
  if (selectsAll(selection))
    return new Map(steps.map(({ name }) => [name, whole("all steps run")]));
  const earlier = new Map(steps.map((step) => [step.name, step.earlier]));
  const chosen = new Map<string, Choice>();
  for (const step of steps) {
    const upstream = step.spec.after.find(({ job }) => chosen.has(job));
    const reason =
      ownReason(step, selection) ??
      (stale.has(step.name) ? OLDER_FILES_REASON : undefined) ??
      (upstream && `after ${upstream.job}`) ??
      outOfDateReason(step, earlier);
    const choice = reason === undefined ? byOutcome(step, selection) : whole(reason);
    if (choice !== null) chosen.set(step.name, choice);
  }
  return withFinallySteps(steps, chosen);
}

function byOutcome({ earlier, spec }: WantedStep, { onlyFailed }: StepSelection): Choice | null {
  if (!onlyFailed || earlier === undefined || !isUnsuccessful(earlier)) return null;
  const reason = earlier.status === "upstream-failed" ? "has not run" : earlier.status;
  return { reason, keepsElements: !spec.isFinally };
}

function withFinallySteps(
  steps: readonly WantedStep[],
  chosen: ReadonlyMap<string, Choice>,
): ReadonlyMap<string, Choice> {
  const last = chosen.size === 0 ? [] : steps.filter(({ spec }) => spec.isFinally);
  return new Map([...last.map(({ name }) => [name, whole("finally step")] as const), ...chosen]);
}

const whole = (reason: string): Choice => ({ reason, keepsElements: false });

function ownReason(step: WantedStep, { fromSteps }: StepSelection): string | undefined {
  if (step.earlier === undefined) return "new step";
  if (step.changes.length > 0) return changeText(step);
  return fromSteps.includes(step.name) ? "selected" : undefined;
}

const LISTED_CHANGES_MAX = 5;

export function changeText({ changes }: WantedStep): string {
  const more = changes.length - LISTED_CHANGES_MAX;
  const listed = changes.slice(0, LISTED_CHANGES_MAX).join(", ");
  return `changed: ${listed}${more > 0 ? ` and ${more} more` : ""}`;
}

/** A step also runs if it will be out of date as soon as the rerun of a dependency has completed. */
function outOfDateReason(
  { earlier, spec }: WantedStep,
  steps: ReadonlyMap<string, EarlierStep | undefined>,
): string | undefined {
  const newer = earlier?.outOfDate.find((name) => steps.has(name));
  if (newer !== undefined) return `${newer} has run again since`;
  const running = spec.after.find(({ job }) => steps.get(job)?.rerun);
  return running && `${running.job} is running again`;
}

/** Whether the outcome of a kept step lets a step with this dependency on it start. */
export function meets({ when }: Dependency, step: EarlierStep): boolean {
  if (when === "success") return step.status === "completed";
  if (when === "not_failed") return step.status === "completed" || step.wasNotNeeded;
  return when === "any" || isUnsuccessful(step);
}
