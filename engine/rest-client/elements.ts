import type { Note } from "../model/notes/job-notes.ts";
import { hasCode } from "./errors.ts";
import { readEvents } from "./events.ts";
import type { Outcome } from "./index.d.ts";
import { getJob, isFinished, jobPath, waitJob } from "./jobs.ts";
import type { Finished } from "./notes.ts";
import { fetchOutcome, outcomeOf, type Reading } from "./outcome.ts";
import { type Servers, sleep } from "./servers.ts";

/** An element in an event of `GET /v1/jobs/{id}/elements`. */
type Received = {
  readonly job: Finished & { readonly arrayIndex: number };
  readonly notes: readonly Note[];
  readonly output: { readonly stdout: string; readonly stderr: string } | null;
};

/** An array that is being read. `outcomes` has a gap for each element that has not been. */
type Progress = { readonly id: string; readonly outcomes: Outcome[]; hasFinished: boolean };

/** Each reader holds one connection, and one of the waits that a server allows a user. */
const ELEMENT_READERS = 8;
const ELEMENT_POLL_MILLIS = 200;

const SKIPPED: Omit<Outcome, "id"> = {
  state: "skipped",
  exitCode: null,
  reason: "the array ended before this element started",
  stdout: "",
  stderr: "",
  missingBytes: 0,
  notes: [],
};

/** Reads elements as they finish, because the cluster keeps a limited number of finished jobs. */
export async function readElements(
  servers: Servers,
  { id, count }: { readonly id: string; readonly count: number },
  reading: Reading,
): Promise<Outcome[]> {
  const array: Progress = { id, outcomes: [], hasFinished: false };
  const indexes = Array.from({ length: count }, (_, index) => index);
  try {
    await readBatches(servers, array, reading);
  } catch (error) {
    // A server of 1.6.0 lacks the route.
    if (!hasCode(error, "not_found")) throw error;
    await readEach(
      servers,
      { array, indexes: indexes.filter((at) => !array.outcomes[at]) },
      reading,
    );
  }
  return indexes.map((index) => array.outcomes[index] ?? { ...SKIPPED, id: `${id}/${index}` });
}

async function readBatches(servers: Servers, array: Progress, reading: Reading): Promise<void> {
  const { signal, warnings } = reading;
  const path = jobPath(array.id, "/elements");
  const source = { path, query: new URLSearchParams(), name: "elements", follow: true, signal };
  for await (const { elements } of readEvents<{ elements: Received[] }>(servers, source)) {
    const indexes: number[] = [];
    for (const { job, notes, output } of elements) {
      // A stream that has resumed repeats some elements.
      if (array.outcomes[job.arrayIndex]) continue;
      if (output === null) {
        indexes.push(job.arrayIndex);
        continue;
      }
      const stdout = Buffer.from(output.stdout, "base64");
      const stderr = Buffer.from(output.stderr, "base64");
      const noted = { ...job, attemptNotes: { notes } };
      array.outcomes[job.arrayIndex] = outcomeOf(
        noted,
        { stdout, stderr, missingBytes: 0 },
        warnings,
      );
    }
    // These elements have finished, so one that is not found will never be.
    await readEach(servers, { array: { ...array, hasFinished: true }, indexes }, reading);
  }
}

async function readEach(
  servers: Servers,
  { array, indexes }: { readonly array: Progress; readonly indexes: readonly number[] },
  { signal, warnings }: Reading,
): Promise<void> {
  const failure = new AbortController();
  const abort = (): void => failure.abort(signal?.reason);
  const options = { signal: failure.signal, warnings };
  const waiting = indexes.values();
  const read = async (): Promise<void> => {
    for (const index of waiting) {
      array.outcomes[index] = await readElement(servers, { array, index }, options);
    }
  };
  signal?.throwIfAborted();
  signal?.addEventListener("abort", abort);
  try {
    await Promise.all(Array.from({ length: ELEMENT_READERS }, read));
  } finally {
    // Stops the other readers if one has failed.
    abort();
    signal?.removeEventListener("abort", abort);
  }
}

type Element = { readonly array: Progress; readonly index: number };

/** An element exists only once earlier ones have finished, and never if its array ends first. */
async function readElement(servers: Servers, { array, index }: Element, options: Reading) {
  const id = `${array.id}/${index}`;
  for (;;) {
    const isLastTry = array.hasFinished;
    const job = await waitJob(servers, id, options).catch((error: unknown) => {
      if (hasCode(error, "not_found")) return null;
      throw error;
    });
    if (job !== null) return fetchOutcome(servers, job, options);
    if (isLastTry) return { ...SKIPPED, id };
    if (isFinished(await getJob(servers, array.id, options))) array.hasFinished = true;
    else await sleep(ELEMENT_POLL_MILLIS, options.signal);
  }
}
