import type { Client, Job, JobSelection } from "../../engine/client/client.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { jobDisplayName } from "../../engine/ui/view/job-rows.ts";
import { runDate } from "../../engine/ui/view/runs/run-text.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { type JobFinder, jobPages } from "../jobs/select/job-pages.ts";
import { readHistory } from "../schedules/read-history.ts";
import { expandArrays } from "./expand-arrays.ts";
import type { NamedJob } from "./log-labels.ts";
import type { LogsArgs } from "./logs.ts";

/** The selection of `nl logs SCHEDULE --all --attempt all`. Scripts rely on `--all` alone for one run. */

type Selection = JobSelection & { readonly schedule: string };

/** The times of lines come from the clock of the job's node. */
const CLOCK_MARGIN_MILLIS = 60_000;

/** The schedule whose runs are all requested. Prints a note if the flags only seem to request them. */
export async function wholeSchedule(
  client: Client,
  { args, world }: CommandContext<LogsArgs>,
): Promise<string | null> {
  const [name, other] = args.positionals;
  const [isAll, follows] = [args.all === true, args.follow === true];
  const isOneRun = args.date !== undefined || args.flow !== undefined;
  const mayMeanAll = isAll || (args.since !== undefined && !follows);
  if (!name || other !== undefined || isOneRun || !mayMeanAll) return null;
  if (!(await isKnown(client, name))) {
    if (!isAll || isJobId(name)) return null;
    const hint = "list schedules with nl schedule ls; for a job, omit --all";
    throw new UsageError(`--all reads the runs of a schedule, and none is named ${name}`, hint);
  }
  const missing = missingFlags(args);
  if (missing === "") return name;
  const remedy = follows ? `replace --follow with ${missing}` : `add ${missing}`;
  world.err(`nl: this is one run of ${name}; for all its runs, ${remedy}\n`);
  return null;
}

const missingFlags = (args: LogsArgs): string =>
  [!args.all && "--all", args.attempt !== "all" && "--attempt all"].filter(Boolean).join(" ");

/** The runs of a removed schedule can still be read. */
async function isKnown(client: Client, name: string): Promise<boolean> {
  return (await isPresent(client, name)) || (await client.getRun(name, "")).ok;
}

async function isPresent(client: Client, name: string): Promise<boolean> {
  const found = await client.getSchedule(name);
  if (found.ok || ["not_found", "invalid_argument"].includes(found.error.code)) return found.ok;
  throw new NlFailure(found.error);
}

/** The stored jobs that can have output since a time, by scheduled time and then by submission. */
export async function jobsOfSchedule(
  client: JobFinder,
  selection: Selection,
  since: number,
): Promise<readonly NamedJob[]> {
  const listed: Job[] = [];
  // The state of an array is not that of its elements.
  const { states = [], ...ofSteps } = selection;
  for await (const { jobs } of jobPages(client, { ...ofSteps, withStanding: true })) {
    listed.push(
      ...jobs.filter(({ finishedAt }) => (finishedAt || since) >= since - CLOCK_MARGIN_MILLIS),
    );
  }
  listed.reverse().sort((a, b) => (a.scheduledAt ?? 0) - (b.scheduledAt ?? 0));
  const hasSteps = new Set(listed.map(jobDisplayName)).size > 1;
  const named: NamedJob[] = [];
  for (const step of listed) {
    for (const { id, job } of await expandArrays(client, { id: step.id, job: step }, { states })) {
      if (states.length > 0 && !states.includes((job ?? step).state)) continue;
      named.push({ id, job, name: nameOf(step, job ?? step, hasSteps) });
    }
  }
  return named;
}

/** `2026-12-24 02:15 load (replaced)`. `job` is `step`, or one of its elements. */
function nameOf(step: Job, job: Job, hasSteps: boolean): string {
  const isReplaced = Boolean(job.newerRun) || step.standing?.runChanges?.isReplaced;
  return [
    runDate(step.scheduledAt, step.scheduleTimezone),
    (hasSteps || job.array !== "") && jobDisplayName(job),
    isReplaced && "(replaced)",
  ]
    .filter(Boolean)
    .join(" ");
}

/** A search that finds nothing must not seem to have covered the deleted runs. */
export async function deletedRunsNote(
  client: Client,
  name: string,
  since: number,
): Promise<string | null> {
  if (!(await isPresent(client, name)))
    return `schedule ${name} was removed, and some of its runs may have been deleted`;
  const { runs, timezone, incompleteUntil = 0 } = await readHistory(client, name, {});
  const deleted = runs.filter((run) => run.isExpired && (run.finishedAt ?? run.instant) >= since);
  const parts = [
    deleted.length > 0 && `the jobs of ${counted(deleted.length, "run")} have been deleted`,
    incompleteUntil > since && `runs up to ${runDate(incompleteUntil, timezone)} may be missing`,
  ].filter(Boolean);
  return parts.length === 0 ? null : `${parts.join(", and ")} (nl help retention)`;
}
