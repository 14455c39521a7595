import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { scriptOf } from "../../../engine/model/jobs/default-name.ts";
import { hasOwnMailRule } from "../../../engine/model/notifications/account-mail.ts";
import { queuesDeliveries } from "../../../engine/schedules/model-definition.ts";
import type { StoredDefinition } from "../../schedules/stored-definitions.ts";
import { storedErrors } from "../../schedules/stored-errors.ts";

/** Returns what an upgrade says about a schedule. Schedules with the same text share a line. */
type NewRule = (schedule: StoredDefinition, all: readonly StoredDefinition[]) => readonly string[];

/** nl by its name, path or variable, with any flags before the command. */
const APPLY = /(?:\bnl|\$\{?NL\w*\}?)["']?[ \t]+(?:-\S+[ \t]+(?:[^-\s]\S*[ \t]+)?)*apply\b/;

const ofSteps =
  (summary: string, appliesTo: (spec: JobSpec) => boolean): NewRule =>
  ({ jobs }) =>
    jobs.some(({ spec }) => appliesTo(spec)) ? [summary] : [];

/**
 * The rules that apply to stored schedules from the upgrade on, and the checks that would reject their
 * next apply. The fields that the upgrade writes are in `former-defaults.ts`.
 */
export const NEW_RULES: readonly NewRule[] = [
  (schedule) =>
    queuesDeliveries(schedule) && schedule.hasTimes
      ? ["deliveries will wait for earlier runs"]
      : [],
  (schedule, all) =>
    storedErrors(schedule, all).map(
      ({ name }) => `the next apply would be rejected by the check ${name} (nl help warnings)`,
    ),
  ofSteps(
    "a step's nl apply will remove the added fields, or fail at a new check; pause it first",
    ({ command }) => APPLY.test(command.join(" ")),
  ),
  ofSteps("a pipe in run will fail if any part fails", ({ command }) =>
    /^(?!#!).*(?<!\|)\|(?!\|)/s.test(scriptOf(command) ?? ""),
  ),
  ofSteps("a step will fail where the shell of its #! line is not installed", ({ command }) =>
    /^#!.*\b(?:ba|da|a)sh\b/.test(scriptOf(command) ?? ""),
  ),
  ofSteps(
    "a step will fail if any of its processes is killed for memory",
    ({ here, givenLimits }) => here === "" || givenLimits.includes("memory"),
  ),
  ofSteps(
    "a step will fail if its upload has an entry with the name of a step in its after",
    ({ here, upload, after }) => here === "" && upload !== "" && after.length > 0,
  ),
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
          (spec) => spec.here !== "" && !hasOwnMailRule(spec),
        )(schedule, all)
      : [],
];
