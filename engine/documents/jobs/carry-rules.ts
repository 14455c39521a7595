import type { JobSpec } from "../../model/job-spec.ts";
import type { ScheduleDefinition } from "../../schedules/model/schedule.ts";
import { type SpecError, specError } from "./spec-error.ts";

type Ruled = Pick<ScheduleDefinition, "name" | "jobs" | "overlap" | "webhook">;

/** The rules of `carry` and `empty_on_exit` that concern one job. */
export function checkCarry(spec: JobSpec): SpecError | null {
  const { carry, emptyOnExit, result, array, isFinally, allowFailure } = spec;
  if (!carry && emptyOnExit === 0) return null;
  const field = carry ? "carry" : "empty_on_exit";
  if (array !== null)
    return specError(field, "cannot be used with array", "set it on a step before or after it");
  if (isFinally) return specError(field, "cannot be used in finally", "set it on a step in jobs");
  if (!carry) return null;
  if (result === "") return specError(field, "requires a result", "result: {from: stdout}");
  return allowFailure
    ? specError(field, "cannot be used with allow_failure", "remove one of them")
    : null;
}

/** A schedule has one value, so its runs must follow one another. */
export function checkScheduleCarry({ jobs, overlap, webhook }: Ruled): SpecError | null {
  const [first, second] = jobs.filter(({ spec }) => spec.carry);
  if (first === undefined) return null;
  if (second !== undefined) {
    const hint = "return one JSON object from one step";
    return specError(`jobs.${second.name}.carry`, `is already set on ${first.name}`, hint);
  }
  if (overlap === "allow")
    return specError("overlap", "cannot be allow with carry", "use skip, queue or replace");
  return webhook === undefined
    ? null
    : specError(
        "webhook",
        "cannot be used with carry, because a delivery is submitted before the earlier run ends",
        "remove one",
      );
}
