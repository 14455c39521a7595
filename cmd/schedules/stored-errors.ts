import { errorsAmong, type FailedCheck } from "../../engine/documents/checks.ts";
import { fieldErrors } from "../../engine/documents/field-checks.ts";
import {
  emptySandbox,
  type FindNeed,
  needsAmong,
  scheduleErrors,
} from "../../engine/schedules/documents-checks.ts";
import { missingHere } from "../uploads/local-paths.ts";
import type { StoredDefinition } from "./stored-definitions.ts";

const NEEDS = new WeakMap<readonly StoredDefinition[], FindNeed>();

/** The errors that would reject the next apply of a stored schedule. It still runs as it is stored. */
export function storedErrors(
  schedule: StoredDefinition,
  all: readonly StoredDefinition[],
): readonly FailedCheck[] {
  const { jobs, accept, fields } = schedule;
  const ofSteps = scheduleErrors(schedule, NEEDS.getOrInsertComputed(all, needsAmong));
  const ofFields = fieldErrors(fields)
    .filter(({ name }) => !ofSteps.some((other) => other.name === name))
    .map(({ name, path, sentence }) => ({ name, sentence: `${path.join(".")}: ${sentence}` }));
  const first = jobs.filter(({ spec }) => spec.after.length === 0 && !spec.isFinally);
  const missing = first.flatMap(({ spec: { here, machine } }) =>
    missingHere({ here, machine }, {}),
  );
  return [...errorsAmong([...emptySandbox(jobs), ...missing], accept), ...ofSteps, ...ofFields];
}
