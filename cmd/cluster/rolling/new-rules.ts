import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { StoredDefinition } from "../../schedules/stored-definitions.ts";

/** Returns what an upgrade says about a schedule. Schedules with the same text share a line. */
type NewRule = (schedule: StoredDefinition, all: readonly StoredDefinition[]) => readonly string[];

const ofSteps =
  (summary: string, appliesTo: (spec: JobSpec) => boolean): NewRule =>
  ({ jobs }) =>
    jobs.some(({ spec }) => appliesTo(spec)) ? [summary] : [];

/**
 * The rules that apply to stored schedules from the upgrade on, and the checks that would reject their
 * next apply. The fields that the upgrade writes are in `former-defaults.ts`.
 */
export const NEW_RULES: readonly NewRule[] = [
  ofSteps(
    "an interrupted step will fail instead of starting again, unless it gets retries",
    ({ here, driver, retries, once, onLost, machine }) =>
      (here !== "" || driver === "plain") &&
      retries.count === 0 &&
      !once &&
      onLost === "rerun" &&
      !machine.includes(","),
  ),
  (schedule, all) =>
    schedule.lacksReceiver
      ? ofSteps(
          "failures will be mailed to the Unix account",
          ({ here, mailto }) => here !== "" && mailto === "",
        )(schedule, all)
      : [],
];
