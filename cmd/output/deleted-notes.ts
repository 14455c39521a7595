import type { Job } from "../../engine/client/client.ts";
import { patternTest } from "../../engine/lib/text/text-pattern.ts";
import type { NamedRun } from "../schedules/named-run.ts";
import { expectedElements } from "./array-artifacts.ts";

/** Notes on what has been deleted, so that a part of the output is not taken for the whole. */

/** `stored` is the number of elements in all states. */
export function deletedElementsNote(
  array: Job,
  stored: number,
  latestRuns: boolean,
): string | null {
  if (array.elements === undefined || array.finishedAt === 0) return null;
  const { created, absence } = expectedElements({ array, latestRuns });
  const name = array.spec?.name || array.id;
  return stored < created
    ? `${created - stored} of ${created} elements of ${name} ${absence}`
    : null;
}

/** `name` is a pattern for the steps. It and `states` are empty for all. */
export function deletedStepNotes(
  run: NamedRun | null,
  name: string | undefined,
  states: readonly string[] = [],
): readonly string[] {
  const isSelected = patternTest(name || "*");
  return (run?.steps ?? [])
    .filter((step) => step.job?.spec === undefined && isSelected(step.name))
    .filter(({ job }) => !job?.state || states.length === 0 || states.includes(job.state))
    .map((step) => `the latest job of step ${step.name} has been deleted`);
}
