import type { FlowInfo, Job, RerunPlan } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import {
  type RunChanges,
  replacedText,
  takeOverText,
  withVersions,
} from "../../engine/model/notes/run-changes.ts";
import { outOfDateText } from "../../engine/ui/view/flow-steps.ts";
import { counted } from "../../engine/ui/view/format.ts";
import type { World } from "../cli/world.ts";

/** Notes on what a run still needs, each with the command that runs it. */

type Remainder = NonNullable<RerunPlan["remainder"]>;

const NAMED_STEPS_MAX = 8;

export const resumeCommand = (flowId: string, changes: RunChanges | undefined): string =>
  withVersions(`nl rerun --failed ${flowId}`, changes);

/** For a rerun of a scheduled run: whether it counts, and whose it is. */
export function runChangeNotes(changes: RunChanges | undefined, isEarlier: boolean): string[] {
  const notes = changes?.isReplaced ? [replacedText(changes)] : [];
  if (changes?.takeOver && isEarlier) notes.push(takeOverText(changes.takeOver));
  return notes;
}

/** For commands that read a job's output. Null unless the job's step is out of date. */
export function outOfDateNote(job: Job | undefined): string | null {
  if (job?.standing?.outOfDate === undefined) return null;
  const { step, outOfDate, flowId, runChanges } = job.standing;
  return `step ${step} is ${outOfDateText(outOfDate)}; to update it: ${resumeCommand(flowId, runChanges)}`;
}

export function outOfDateFlowNote({
  id,
  state,
  outOfDateSteps = 0,
  runChanges,
}: FlowInfo): string | null {
  if (outOfDateSteps === 0 || state === "running") return null;
  const [verb, them] = outOfDateSteps === 1 ? ["is", "it"] : ["are", "them"];
  const steps = counted(outOfDateSteps, "step");
  return `${steps} ${verb} out of date; to update ${them}: ${resumeCommand(id, runChanges)}`;
}

/** What is left once the rerun `rerunId` has completed. */
export function remainderNotes(rerunId: string, remainder: Remainder | undefined): string[] {
  if (remainder === undefined) return [];
  const { flowId, steps, outOfDate, elements, unmet, runChanges, removedInput } = remainder;
  const notes: string[] = [];
  if (unmet.length > 0) {
    notes.push(
      `${rerunId} runs although ${listed(unmet)} did not complete, so it lacks those inputs; ` +
        "it must run again after their repair",
    );
  }
  if (removedInput !== undefined) {
    notes.push(
      `the completed elements may have had inputs from ${removedInput}, which has been removed, ` +
        `so ${rerunId} gets other ones; to give all the same inputs, rerun the whole array`,
    );
  }
  if (elements > 0) {
    const others = counted(elements, "other element");
    notes.push(
      `${others} of the array did not complete; to run them: nl rerun --failed ${rerunId}`,
    );
  }
  if (steps.length > 0) {
    const stale = new Set(outOfDate);
    const names = steps.map((name) => (stale.has(name) ? `${name} (out of date)` : name));
    notes.push(
      `still to run after this rerun: ${listed(names)}; then use: ${resumeCommand(flowId, runChanges)}`,
    );
  }
  return notes;
}

export function parameterNotes(parameters: Remainder["parameters"]): string[] {
  const note = (start: string, values: Readonly<Record<string, string>> = {}): string[] => {
    const pairs = Object.entries(values).map(([name, value]) => `${name}=${value}`);
    return pairs.length === 0 ? [] : [`${start}: ${pairs.join(", ")}`];
  };
  return [
    ...note("the rerun keeps these parameters of the run", parameters?.kept),
    ...note("the rerun uses these new defaults", parameters?.defaults),
  ];
}

export const ownerNotes = (remainder: Remainder | undefined): string[] =>
  remainder?.runsAs ? [`the rerun runs as ${remainder.runsAs}`] : [];

/** Prints each different note once. */
export function printRepairNotes(notes: Iterable<string | null>, world: World): void {
  for (const note of new Set(notes)) if (note !== null) world.err(`nl: ${cleanLine(note)}\n`);
}

function listed(names: readonly string[]): string {
  const more = names.length - NAMED_STEPS_MAX;
  return names.slice(0, NAMED_STEPS_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
