import { cleanLine } from "../lib/text/clean-text.ts";
import { jobNotes, type Note, type NotedJob, noteSentence } from "../model/notes/job-notes.ts";
import { NoteGroups } from "../model/notes/note-groups.ts";
import type { CallOptions, FlowStatus, Job } from "./index.d.ts";
import type { Servers } from "./servers.ts";

const PAGE_LENGTH = 1_000;

/** A job in a list or in a flow has no attempts. An element of a batch has their notes instead. */
export type Finished = Omit<Job, "attempts" | "data"> &
  Partial<Pick<Job, "attempts">> &
  Pick<NotedJob, "attemptNotes">;
type Page = { readonly jobs: readonly Finished[]; readonly nextCursor: string };

export const noteSentences = (job: Finished): readonly string[] =>
  recordNotes(job).map((note) => noteSentence(jobLabel(job), note));

/** The notes of a finished job and, grouped, those of its elements. */
export async function notesWithElements(
  servers: Servers,
  { job, label = jobLabel(job) }: { readonly job: Finished; readonly label?: string },
  options: CallOptions,
): Promise<readonly string[]> {
  const sentences = recordNotes(job).map((note) => noteSentence(label, note));
  if (job.elements === undefined) return sentences;
  const groups = new NoteGroups();
  let cursor = "";
  do {
    const query = new URLSearchParams({ array: job.id, limit: `${PAGE_LENGTH}`, cursor });
    const page = await servers.get<Page>(`/v1/jobs?${query}`, options);
    // The array counts the elements that never started.
    for (const element of page.jobs.filter(
      ({ startedAt, state }) => startedAt || state === "failed",
    )) {
      sentences.push(...groups.add(jobLabel(element), recordNotes(element)));
    }
    cursor = page.nextCursor;
  } while (cursor !== "");
  return [...sentences, ...groups.remainder()];
}

export async function flowNotes(
  servers: Servers,
  { steps }: FlowStatus,
  options: CallOptions,
): Promise<readonly string[]> {
  const sentences: string[] = [];
  for (const { name: label, job } of steps) {
    if (job) sentences.push(...(await notesWithElements(servers, { job, label }, options)));
  }
  return sentences;
}

/** Reports the notes of completed jobs, which no error mentions, as warnings of the process. */
export class NoteWarnings {
  readonly #groups = new NoteGroups();

  add(job: Finished): void {
    if (job.state !== "completed") return;
    // An outcome has only the last attempt's output, so a restart does not affect it.
    const notes = recordNotes(job).filter(({ kind }) => kind !== "restart");
    warn(this.#groups.add(jobLabel(job), notes));
  }

  end(): void {
    warn(this.#groups.remainder());
  }
}

const recordNotes = (job: Finished): readonly Note[] =>
  jobNotes({ ...job, nodeId: job.node ?? "", attempts: job.attempts ?? [] });

const jobLabel = ({ id, array, arrayIndex }: Finished): string =>
  `job ${array === undefined ? id : `${array}/${arrayIndex}`}`;

function warn(sentences: readonly string[]): void {
  for (const sentence of sentences) process.emitWarning(cleanLine(sentence), "NlWarning");
}
