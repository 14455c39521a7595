import { type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import type { ScheduleDefinition } from "../model/schedule.ts";

type Ruled = Pick<ScheduleDefinition, "name" | "jobs" | "overlap" | "webhook">;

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
