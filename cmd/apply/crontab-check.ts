import type { ScheduleDefinition } from "../../engine/model/schedule.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { ApplyOptions } from "./desired-resource.ts";

/** `nl crontab adopt` names its projects and its start scripts in this way. */
export const CRONTAB_PROJECT = /^crontab-/;
const START_SCRIPT = /\/crontab\/[^/]+\/start$/;

/**
 * An export of an adopted line has the check of that line. Outside its crontab, the schedule would
 * skip every time without an alert. A new owner would also run a file that the previous one controls.
 */
export function rejectCrontabCheck(
  { jobs }: ScheduleDefinition,
  { stored, project = stored?.project }: ApplyOptions,
  hasNewOwner: boolean,
): void {
  const hasCheck = jobs.some(({ spec }) => START_SCRIPT.test(spec.entrypoint[1] ?? ""));
  const stays = CRONTAB_PROJECT.test(project ?? "") && project === stored?.project && !hasNewOwner;
  if (!hasCheck || stays) return;
  throw nlFailure(
    "invalid_spec",
    "its entrypoint starts it only for a line of the crontab that it was exported from",
    "to run it without that line, remove entrypoint and empty_on_exit",
  );
}
