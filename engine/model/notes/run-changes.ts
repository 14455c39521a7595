/** What has happened to a scheduled run since it started. It mirrors the generated `RunChanges`. */
export type RunChanges = {
  readonly schedule: string;
  readonly date: string;
  readonly changedSteps: readonly string[];
  readonly isReplaced: boolean;
  readonly flowId: string;
  readonly step: string;
  readonly takeOver?: TakeOver | undefined;
};

type TakeOver = { readonly newOwner: string; readonly command: string };

const NAMED_STEPS_MAX = 4;

/** Whether `--current` changes a rerun of the run's flow, or of its only job. */
export const hasOtherDefinition = (changes: RunChanges | undefined): boolean =>
  (changes?.changedSteps.length ?? 0) > 0;

/** Whether `--current` changes a rerun of the flow or job that `changes` describes. */
export const affectsRerun = (changes: RunChanges): boolean =>
  changes.step === "" ? hasOtherDefinition(changes) : changes.changedSteps.includes(changes.step);

/** `schedule etl now has another definition (load, publish)` */
export function changedText({ schedule, changedSteps, flowId }: RunChanges): string {
  const more = changedSteps.length > NAMED_STEPS_MAX ? ", …" : "";
  const steps = ` (${changedSteps.slice(0, NAMED_STEPS_MAX).join(", ")}${more})`;
  return `schedule ${schedule} now has another definition${flowId === "" ? "" : steps}`;
}

export const OTHER_RUN_TEXT =
  "that date may have had another run, because older records have expired";

export const REPLACED_TEXT = "a backfill has replaced this run";

export const replacedText = ({ schedule, date }: RunChanges): string =>
  `${REPLACED_TEXT}, so a rerun has the old run's inputs and does not count for its date; ` +
  `for the run that counts: nl rerun ${schedule} --date ${date}`;

export const takeOverText = ({ newOwner, command }: TakeOver): string =>
  `the schedule now belongs to ${newOwner}, but a rerun keeps the earlier definition and owner; ` +
  `for the present ones: ${command}`;

/** Completes a hint that ends with a command for a rerun. */
export function withVersions(hint: string, changes: RunChanges | undefined): string {
  if (changes?.takeOver) return `${hint} (${takeOverText(changes.takeOver)})`;
  return hasOtherDefinition(changes)
    ? `${hint} (the schedule has changed: add --current or --original)`
    : hint;
}

/** Reruns one job with its present definition. That of a step includes its position in the graph. */
export const currentCommand = (
  jobId: string,
  { flowId, step }: Pick<RunChanges, "flowId" | "step">,
): string =>
  flowId === "" ? `nl rerun ${jobId} --current` : `nl rerun ${flowId} --only ${step} --current`;

/** For the repair of a good run. The user probably means another day, and should not repeat this one. */
export const otherRunHint = (schedule: string): string =>
  `to repair another run: nl rerun ${schedule} --failed --date DATE; for the dates: nl schedule history ${schedule}`;
