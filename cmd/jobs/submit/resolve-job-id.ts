import type { Client } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { renameItemsSource } from "../../../engine/model/job-fields/items-from.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { type NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { collectJobs, type JobFinder, type Lister } from "../select/job-pages.ts";
import { LIVE_STATES } from "../select/job-states.ts";

export type ResolvedJob = { readonly id: string; readonly isByName: boolean };

/**
 * Resolves an argument to a job: a full id, an id prefix, or an unambiguous name. A name is
 * unambiguous if only one job, or only one unfinished job, has it. An unmatched word that looks
 * like an id is returned unchanged for the cluster to report.
 */
export const resolveJobId = async (client: JobFinder, word: string): Promise<string> =>
  (await resolve(client, word, false)).id;

/** For commands that read: a job and its reruns count as one, and a name means the latest run. */
export const resolveLatestRun = (client: JobFinder, word: string): Promise<ResolvedJob> =>
  resolve(client, word, true);

/** Resolves the names and id prefixes in `after`: the cluster accepts only full ids. */
export async function withFullIds(spec: JobSpec, client: JobFinder): Promise<JobSpec> {
  if (spec.after.length === 0) return spec;
  const pairs = spec.after.map(async ({ job }) => [job, await resolveJobId(client, job)] as const);
  const ids = new Map(await Promise.all(pairs));
  const fullId = (job: string): string => ids.get(job) ?? job;
  const after = spec.after.map(({ job, when }) => ({ job: fullId(job), when }));
  return renameItemsSource({ ...spec, after }, fullId);
}

async function resolve(client: JobFinder, word: string, latestRuns: boolean): Promise<ResolvedJob> {
  // An empty word comes from an unset variable; as a name filter it would match every job.
  if (isJobId(word) || word === "") return { id: word, isByName: false };
  if (word.includes("*")) {
    throw new UsageError(
      `"${word}" is not a job id`,
      `to match names by pattern: --name "${word}"`,
    );
  }
  const [found, named] = await Promise.all([
    client.getJob(word),
    idOfName(client, { name: word, latestRuns }),
  ]);
  if (!found.ok) {
    if (named === null && found.error.code === "invalid_argument") throw await noJob(client, word);
    return { id: named ?? word, isByName: named !== null };
  }
  const id = found.value.job?.id ?? word;
  // Ids are random, so one may happen to start with the intended name.
  if (named !== null && named !== id) {
    throw ambiguous(`${word} is both the name of job ${named} and a prefix of the id ${id}`);
  }
  return { id, isByName: named !== null };
}

/** Null: no job has this name. */
async function idOfName(
  client: Lister,
  { name, latestRuns }: { readonly name: string; readonly latestRuns: boolean },
): Promise<string | null> {
  const live = await collectJobs(client, { name, latestRuns, states: [...LIVE_STATES] }, 2);
  const [one, other] = live.length > 0 ? live : await collectJobs(client, { name, latestRuns }, 2);
  if (one === undefined || other === undefined) return one?.id ?? null;
  const hint = one.schedule
    ? `use a full id; for those of a run: nl ps ${one.schedule} --date last`
    : undefined;
  throw ambiguous(`several jobs are named ${cleanLine(name)}: ${one.id}, ${other.id}, …`, hint);
}

const ambiguous = (
  message: string,
  hint = "use a full id, or --name if the command has that flag",
): NlFailure => nlFailure("ambiguous_id", message, hint);

async function noJob(
  client: JobFinder & Partial<Pick<Client, "getSchedule">>,
  word: string,
): Promise<NlFailure> {
  return (await client.getSchedule?.(word))?.ok ? notAJob(word) : noSuchName(word);
}

const notAJob = (name: string): NlFailure =>
  nlFailure(
    "not_found",
    `${name} is a schedule, and no stored job has that name`,
    `for its runs: nl schedule history ${name}; to start one: nl schedule run ${name}`,
  );

const noSuchName = (word: string): NlFailure => {
  const message = `no job matches the name or id prefix ${cleanLine(word)}`;
  return nlFailure(
    "not_found",
    message,
    "for the steps of a flow or schedule, use --flow NAME; to list all jobs: nl ps --all",
  );
};
