import type { Client, Job } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { jobPages } from "../select/job-pages.ts";
import { LIVE_STATES } from "../select/job-states.ts";

/**
 * Resolves an argument to a job: a full id, an id prefix, or an unambiguous name. A name is
 * unambiguous if only one job, or only one unfinished job, has it. An unmatched word that looks
 * like an id is returned unchanged for the cluster to report.
 */
export async function resolveJobId(
  client: Pick<Client, "listJobs" | "getFlow" | "getJob">,
  word: string,
): Promise<string> {
  // An empty word comes from an unset variable; as a name filter it would match every job.
  if (isJobId(word) || word === "") return word;
  if (word.includes("*")) {
    throw new UsageError(
      `"${word}" is not a job id`,
      `to match names by pattern: --name "${word}"`,
    );
  }
  const [found, named] = await Promise.all([client.getJob(word), idOfName(client, word)]);
  if (!found.ok) {
    if (named === null && found.error.code === "invalid_argument") throw noSuchName(word);
    return named ?? word;
  }
  const id = found.value.job?.id ?? word;
  // Ids are random, so one may happen to start with the intended name.
  if (named !== null && named !== id) {
    throw ambiguous(`${word} is both the name of job ${named} and a prefix of the id ${id}`);
  }
  return id;
}

/** Null: no job has this name. */
async function idOfName(
  client: Pick<Client, "listJobs" | "getFlow">,
  name: string,
): Promise<string | null> {
  const live = await firstTwo(client, name, LIVE_STATES);
  const [one, other] = live.length > 0 ? live : await firstTwo(client, name, []);
  if (one === undefined || other === undefined) return one?.id ?? null;
  throw ambiguous(`several jobs are named ${cleanLine(name)}: ${one.id}, ${other.id}, …`);
}

const ambiguous = (message: string): NlFailure =>
  new NlFailure(
    nlError("ambiguous_id", message, "use a full id, or select all of them with --name"),
  );

const noSuchName = (word: string): NlFailure => {
  const message = `no job matches the name or id prefix ${cleanLine(word)}`;
  return new NlFailure(nlError("not_found", message, "to list all jobs: nl ps --all"));
};

async function firstTwo(
  client: Pick<Client, "listJobs" | "getFlow">,
  name: string,
  states: readonly string[],
): Promise<readonly Job[]> {
  const found: Job[] = [];
  for await (const { jobs } of jobPages(client, { name, states: [...states] }, 2)) {
    found.push(...jobs);
  }
  return found;
}
