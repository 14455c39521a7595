import { value } from "../../../engine/api/testing/live-cluster.ts";
import type { Attempt, Client, Job } from "../../../engine/client/client.ts";

/** Sorted lines: `CHECKSUM  ./PATH` for a file, and `./PATH` for a directory or link. */
export type Listing = readonly string[];

/** What an attempt has printed about its directories, by section: `start`, `input STEP`, `end`, `exit N`. */
export type Logged = {
  readonly job: Job;
  readonly attempt: Attempt;
  readonly step: string;
  readonly sections: ReadonlyMap<string, Listing>;
};

const STDERR = 2;

/** `known` has the attempts that were read before their node was lost. */
export async function loggedAttempts(
  client: Client,
  jobs: readonly Job[],
  known: readonly Logged[],
): Promise<readonly Logged[]> {
  const logged: Logged[] = [];
  for (const { id } of jobs.filter(({ elements, spec }) => !elements && spec?.outputs)) {
    const { job } = value(await client.getJob(id));
    for (const attempt of job?.attempts.filter(
      ({ state, startedAt }) => state === "exited" && startedAt > 0,
    ) ?? []) {
      if (job === undefined) continue;
      const earlier = known.find((one) => one.attempt.id === attempt.id);
      const sections = earlier?.sections ?? sectionsOf(await errorsOf(client, id, attempt.number));
      logged.push({ job, attempt, step: job.spec?.name ?? "", sections });
    }
  }
  return logged;
}

/** Without the list of an array's results, which nl puts next to the elements. */
export const listingOf = (text: string): Listing =>
  text
    .split("\n")
    .filter((line) => line !== "" && line !== "." && !line.endsWith(" ./results.json"))
    .sort();

async function errorsOf(client: Client, jobId: string, attempt: number): Promise<string> {
  const chunks = await Array.fromAsync(
    client.readOutput({ jobId, attempt }, AbortSignal.timeout(60_000)),
    value,
  );
  return Buffer.concat(
    chunks.flatMap(({ stream, data }) => (stream === STDERR ? [data] : [])),
  ).toString();
}

function sectionsOf(text: string): Logged["sections"] {
  const parts = text.split(/^== /m).slice(1);
  return new Map(
    parts.map((part) => [part.split("\n")[0] ?? "", listingOf(part.replace(/.*/, ""))]),
  );
}
