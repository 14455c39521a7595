import type { NamedStep } from "../../engine/documents/flows/step-graph.ts";
import type { ReviewedSchedule } from "../../engine/documents/schedules/outcome-warnings.ts";
import { runParameters } from "../../engine/model/run-parameters.ts";

type Rule = { readonly text: string; readonly affects: (schedule: ReviewedSchedule) => boolean };

const RULES: readonly Rule[] = [
  {
    text: "a rerun with changes does not move the cursor, and a backfill gets the cursor of its time",
    affects: ({ jobs }) => jobs.some(({ spec }) => spec.carry),
  },
  {
    text: "a late success does not meet the next day's done_by",
    affects: ({ doneBy }) => Boolean(doneBy),
  },
  {
    text: "a here step also keeps the files of its failed attempts, which hold the cursor and raise an alert, and its backfills run one time after another",
    affects: ({ jobs }) => jobs.some(({ spec }) => spec.here && spec.artifacts.length > 0),
  },
  {
    text: "a here step fails if it receives a link that leads out of $NL_INPUTS",
    affects: ({ jobs }) => hasHereInputs(jobs),
  },
  {
    text: "a need without a run raises stuck, and a failed poll is not awaited once later ones have caught up",
    affects: ({ needs = [] }) => needs.length > 0,
  },
  {
    text: "a rerun with --current uses the present defaults of parameters",
    affects: ({ jobs }) => jobs.some(({ spec }) => Object.keys(runParameters(spec)).length > 0),
  },
];

/** The rules of `SUCCESS_LEVEL` that need no remedy, each with the schedules that it affects. */
export const outcomeRules = (schedules: readonly ReviewedSchedule[]): readonly string[] =>
  RULES.flatMap(({ text, affects }) => {
    const names = schedules.filter(affects).map(({ name }) => name);
    return names.length === 0 ? [] : `${text}: ${names.join(", ")}`;
  });

function hasHereInputs(steps: readonly NamedStep[]): boolean {
  const withFiles = steps.filter(({ spec }) => spec.artifacts.length > 0);
  const names = new Set(withFiles.map(({ name }) => name));
  return steps.some(({ spec }) => spec.here && spec.after.some(({ job }) => names.has(job)));
}
