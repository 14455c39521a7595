import { existsSync } from "node:fs";
import type {
  Client,
  FlowInfo,
  FlowStep,
  GetRunResponse,
  Job,
} from "../../engine/client/client.ts";
import { clip } from "../../engine/lib/text/clean-text.ts";
import { notFoundHints } from "../../engine/model/notes/not-found-hints.ts";
import { REPLACED_TEXT, withVersions } from "../../engine/model/notes/run-changes.ts";
import { jobDisplayName } from "../../engine/ui/view/job-rows.ts";
import { runDate } from "../../engine/ui/view/runs/run-text.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { collectJobs, type Lister } from "../jobs/select/job-pages.ts";
import { describeFailure } from "../map/array-report.ts";
import { displayLine } from "../print/display-line.ts";

type Run = { readonly flow: FlowInfo; readonly steps: readonly FlowStep[] };

/** More failed elements of one step are only counted. */
const ELEMENTS_MAX = 5;
/** Each takes a call, so the items of further arrays in a page are not named. */
const ARRAYS_MAX = 20;
const ITEMS_WIDTH = 60;

/** `sales 2026-12-24 02:00`; empty for a job that no schedule started. */
export const runOfJob = ({ schedule, scheduledAt, scheduleTimezone }: Job): string =>
  schedule ? `${schedule} ${runDate(scheduledAt, scheduleTimezone)}` : "";

/** `sales 2026-12-24 02:00 › load/1 fr.csv: exit code 1` */
export const failureLine = (job: Job): string =>
  `${[runOfJob(job), jobDisplayName(job)].filter(Boolean).join(" › ")}: ${describeFailure(job)}`;

/** The jobs that have failed in a run. The failed elements of an array stand for it. */
export async function failedJobs(
  client: Lister,
  steps: readonly Partial<FlowStep>[],
): Promise<readonly Job[]> {
  const failed = steps.flatMap(({ job, allowFailure }) =>
    job?.spec === undefined || job.state !== "failed" || allowFailure ? [] : job,
  );
  const found = failed.map(async (job) => {
    if (job.spec?.array === undefined) return job;
    const selection = { array: job.id, states: ["failed"], latestRuns: true };
    const elements = await collectJobs(client, selection, ELEMENTS_MAX);
    elements.sort((a, b) => a.arrayIndex - b.arrayIndex);
    // The array's own line has the number of failures.
    const isComplete = elements.length > 0 && elements.length < ELEMENTS_MAX;
    return isComplete ? elements : [job, ...elements];
  });
  return (await Promise.all(found)).flat();
}

/** For a table: adds the first failed items to the detail of a schedule's failed arrays. */
export function withFailedItems(client: Lister, jobs: readonly Job[]): Promise<readonly Job[]> {
  const arrays = jobs.filter(
    (job) => job.schedule && job.state === "failed" && job.elements?.failed,
  );
  const examined = new Set(arrays.slice(0, ARRAYS_MAX));
  const named = jobs.map(async (job) => {
    if (!examined.has(job)) return job;
    const selection = { array: job.id, states: ["failed"] };
    const elements = await collectJobs(client, selection, ELEMENTS_MAX);
    elements.sort((a, b) => a.arrayIndex - b.arrayIndex);
    const items = elements.map(({ arrayItem, arrayIndex }) => arrayItem || `element ${arrayIndex}`);
    if (items.length === 0) return job;
    const more = items.length < (job.elements?.failed ?? 0) ? ", …" : "";
    return { ...job, detail: `${job.detail} (${clip(items.join(", "), ITEMS_WIDTH)}${more})` };
  });
  return Promise.all(named);
}

/** Names the schedule, day and item of each failure, which the lines of the steps do not. */
export async function printFailures(
  client: Lister & Pick<Client, "getRun">,
  run: Run,
  world: World,
): Promise<void> {
  await printFailedJobs(client, run.steps, world);
  const { id, schedule, scheduledAt = 0, state, runChanges: changes } = run.flow;
  if (changes?.isReplaced)
    world.err(
      `nl: ${REPLACED_TEXT}; see nl flow show ${changes.schedule} --date ${changes.date}\n`,
    );
  if (schedule === "" || state !== "failed") return;
  const found = await client.getRun(schedule, new Date(scheduledAt).toISOString());
  // A backfill may have replaced this run, and the date then selects another.
  if (!found.ok || found.value.flow?.id !== id) return;
  printRepairHint(schedule, found.value, world);
}

/** A job that is neither scheduled nor an element has been named in full by the caller. */
export async function printFailedJobs(
  client: Lister,
  steps: readonly Partial<FlowStep>[],
  world: World,
): Promise<void> {
  for (const job of await failedJobs(client, steps)) {
    if (!job.schedule && !job.array) continue;
    world.err(`${displayLine(`nl: failed: ${failureLine(job)}`, world.errIsTerminal)}\n`);
    const hint = unseenFileHint(job);
    if (hint) world.err(`${displayLine(`hint: ${hint}`, world.errIsTerminal)}\n`);
  }
}

/** "Not found" is misleading if the caller has the program. An array's notes already have the hint. */
function unseenFileHint(job: Job): string | undefined {
  const { spec, array } = job;
  const hints = spec && !array ? notFoundHints({ ...job, spec, driver: "" }) : [];
  return hints.find(({ localFile }) => localFile.startsWith("/") && existsSync(localFile))?.text;
}

export function printRepairHint(
  schedule: string,
  { date, flow, steps }: GetRunResponse,
  world: World,
): void {
  const words = `${schedule} --date ${date}`;
  const isOneJob = steps.length === 1 && steps[0]?.job?.spec?.array === undefined;
  const repair = isOneJob
    ? `to repeat it: nl rerun ${words}`
    : `to resume it: nl rerun ${words} --failed`;
  const hint = `to read it: nl logs ${words} --state failed; ${repair}`;
  const changes = flow?.runChanges;
  const whole = changes
    ? withVersions(hint, changes)
    : `${hint} (after applying a fix, add --current)`;
  world.err(`hint: ${asTyped(whole, world.env)}\n`);
}
