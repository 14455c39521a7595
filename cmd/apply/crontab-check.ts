import type { Client } from "../../engine/client/client.ts";
import { hasCrontabScript } from "../../engine/model/jobs/spec-kinds.ts";
import type { ScheduleDefinition } from "../../engine/schedules/model-definition.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { ApplyOptions } from "./desired-resource.ts";

/** `nl crontab adopt` names its projects in this way. */
export const CRONTAB_PROJECT = /^crontab-/;

type Job = { readonly spec?: { readonly entrypoint: readonly string[] } | undefined };

const hasCheck = (jobs: readonly Job[]): boolean =>
  jobs.some(({ spec }) => spec && hasCrontabScript(spec));

/**
 * An export of an adopted line has the check of that line. Outside its crontab, the schedule would
 * skip every time without an alert. A new owner would also run a file that the previous one controls.
 */
export function rejectCrontabCheck(
  { jobs }: ScheduleDefinition,
  { stored, project = stored?.project }: ApplyOptions,
  hasNewOwner: boolean,
): void {
  const stays = CRONTAB_PROJECT.test(project ?? "") && project === stored?.project && !hasNewOwner;
  if (!hasCheck(jobs) || stays) return;
  throw nlFailure(
    "invalid_spec",
    "its entrypoint starts it only for a line of the crontab that it was exported from",
    "to run it without that line, remove entrypoint and empty_on_exit",
  );
}

/**
 * A definition without a project keeps the stored one. It would stop the line without a trace in the
 * crontab, and be removed together with that line.
 */
export async function rejectReplacedLine(
  client: Client,
  { name, jobs }: ScheduleDefinition,
): Promise<void> {
  if (hasCheck(jobs)) return;
  const stored = orFail(await client.getSchedule(name)).schedule?.definition;
  if (!CRONTAB_PROJECT.test(stored?.project ?? "") || !hasCheck(stored?.jobs ?? [])) return;
  throw nlFailure(
    "wrong_state",
    `${name} runs a line of your crontab, and this definition would replace it`,
    "choose another name; or, to replace the line, run nl apply with --project NAME --take-over, and then delete the line",
  );
}
