import type { Job, JobSelection } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { CommandContext } from "../../cli/world.ts";
import { noteLastRun } from "../../schedules/named-run.ts";
import { collectJobs } from "../select/job-pages.ts";
import { resolveSelection } from "../select/resolve-selection.ts";
import { checkStepName } from "../select/resolve-step.ts";
import { type RunFinder, selectRun } from "../select/run-selection.ts";
import { isSelection, selectionOf } from "../select/selection.ts";
import { resolveLatestRun } from "../submit/resolve-job-id.ts";

/** A selection is decided among this many of its newest jobs. */
const CANDIDATES_MAX = 1_000;
const NAMES_MAX = 5;

/** The job that the command line specifies. A failed element stands for its array. */
export async function debugTarget(client: RunFinder, context: CommandContext): Promise<Job> {
  const job = await wholeJob(client, await targetId(client, context));
  if (job.elements === undefined) return job;
  const failed = await newestJobs(client, { array: job.id, states: ["failed"] });
  const element = failed.at(-1);
  return element === undefined ? job : wholeJob(client, element.id);
}

async function targetId(client: RunFinder, context: CommandContext): Promise<string> {
  const run = await selectRun(client, context);
  const { invocation, jobs } = run ?? { ...context, jobs: undefined };
  if (run === null) await noteLastRun(client, invocation.text("flow"), context.world);
  if (jobs !== undefined) return (jobs[0] ?? chooseJob([])).id;
  if (isSelection(invocation)) return (await selectedJob(client, { ...context, invocation })).id;
  return (await resolveLatestRun(client, invocation.first())).id;
}

async function selectedJob(client: RunFinder, { invocation, world }: CommandContext): Promise<Job> {
  const selection = await resolveSelection(client, selectionOf(invocation, world, []), world);
  const jobs = await newestJobs(client, selection);
  if (jobs.length === 0) await checkStepName(client, invocation);
  return chooseJob(jobs);
}

/** The newest job, if all have one name; otherwise the newest failed one, if those have. */
export function chooseJob(newestFirst: readonly Job[]): Job {
  const failed = newestFirst.filter(({ state }) => state === "failed");
  const [chosen] = [newestFirst, failed].find((jobs) => distinctNames(jobs).length === 1) ?? [];
  if (chosen !== undefined) return chosen;
  if (newestFirst.length === 0) {
    throw nlFailure("not_found", "no job matches the selection", "to list all jobs: nl ps --all");
  }
  const names = distinctNames(failed.length > 0 ? failed : newestFirst);
  const listed = [...names.slice(0, NAMES_MAX), ...(names.length > NAMES_MAX ? ["…"] : [])];
  const message = `the selection matches several jobs: ${cleanLine(listed.join(", "))}`;
  throw nlFailure("ambiguous_id", message, "choose one with --name NAME, or use its id");
}

const distinctNames = (jobs: readonly Job[]): readonly string[] => [
  ...new Set(jobs.map(({ id, array, spec }) => spec?.name || array || id)),
];

const newestJobs = (client: RunFinder, selection: JobSelection): Promise<readonly Job[]> =>
  collectJobs(client, { ...selection, latestRuns: true }, CANDIDATES_MAX);

async function wholeJob(client: RunFinder, id: string): Promise<Job> {
  const { job } = orFail(await client.getJob(id));
  if (job === undefined) throw nlFailure("not_found", `no job has the id ${id}`, "nl ps --all");
  return job;
}
