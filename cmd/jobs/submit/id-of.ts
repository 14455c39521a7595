import type { Client, Job } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { jobPages } from "../select/job-pages.ts";
import { LIVE_STATES } from "../select/job-states.ts";

/**
 * The job that a word of the command line means: a whole id, the beginning of one, or a clear name. A
 * name is clear when one job has it, or of several only one that is not over. What could be an id and is
 * none stays as it is: the cluster says what it knows of it.
 */
export async function idOf(
  client: Pick<Client, "listJobs" | "getFlow" | "getJob">,
  word: string,
): Promise<string> {
  // An empty word is a variable that was not set: as a name it would be any job.
  if (isJobId(word) || word === "") return word;
  if (word.includes("*")) {
    throw new UsageError(`"${word}" is no id`, `names with a star: --name "${word}"`);
  }
  const [found, named] = await Promise.all([client.getJob(word), idOfName(client, word)]);
  if (!found.ok) {
    if (named === null && found.error.code === "invalid_argument") throw noSuchName(word);
    return named ?? word;
  }
  const id = found.value.job?.id ?? word;
  // Ids are chosen by chance: one may begin like the name that somebody means.
  if (named !== null && named !== id) {
    throw ambiguous(`${word} is the name of job ${named}, and the id ${id} begins so`);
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
  throw ambiguous(`several jobs have the name ${cleanLine(name)}: ${one.id}, ${other.id}, …`);
}

const ambiguous = (message: string): NlFailure =>
  new NlFailure(nlError("ambiguous_id", message, "give a whole id, or select them with --name"));

const noSuchName = (word: string): NlFailure => {
  const message = `no job has the name ${cleanLine(word)}, nor an id that begins so`;
  return new NlFailure(nlError("not_found", message, "see them all: nl ps --all"));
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
