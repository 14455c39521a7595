import type { Client, Job, JobSelection } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { CommandContext } from "../../cli/world.ts";
import { noteOutcome } from "../../schedules/named-run.ts";
import { collectJobs } from "../select/job-pages.ts";
import { type JobSelector, jobsOf, selectJobs } from "../select/select-jobs.ts";
import type { SelectionArgs } from "../select/selection.ts";

type RunFinder = JobSelector & Pick<Client, "getJob">;

/** A selection is decided among this many of its newest jobs. */
const CANDIDATES_MAX = 1_000;
const NAMES_MAX = 5;

/** The job that the command line specifies. A failed element stands for its array. */
export async function debugTarget(
  client: RunFinder,
  context: CommandContext<SelectionArgs>,
): Promise<Job> {
  const job = await wholeJob(client, await targetId(client, context));
  if (job.elements === undefined) return job;
  const failed = await newestJobs(client, { array: job.id, states: ["failed"] });
  const element = failed.at(-1);
  return element === undefined ? job : wholeJob(client, element.id);
}

async function targetId(
  client: RunFinder,
  context: CommandContext<SelectionArgs>,
): Promise<string> {
  const wanted = { states: [], selects: { latestRuns: true }, limit: CANDIDATES_MAX };
  const selections = await selectJobs(client, context, wanted);
  const { run, isListed } = selections[0] ?? {};
  noteOutcome(run?.flow, context.world);
  const selected = await jobsOf(selections);
  if (!isListed && selected[0] !== undefined) return selected[0].id;
  return chooseJob(selected.flatMap(({ job }) => job ?? [])).id;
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
