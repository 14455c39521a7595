import { cleanLine } from "../lib/clean-text.ts";
import { jobNotes, type Note, noteSentence } from "../model/notes/job-notes.ts";
import { NoteGroups } from "../model/notes/note-groups.ts";
import type { FlowStatus, Job } from "./index.d.ts";

/** A job in a list or in a flow has no attempts. */
type Finished = Omit<Job, "attempts" | "data"> & Partial<Pick<Job, "attempts">>;

export const noteSentences = (job: Finished): readonly string[] =>
  recordNotes(job).map((note) => noteSentence(jobLabel(job), note));

export const flowNotes = ({ steps }: FlowStatus): readonly string[] =>
  steps.flatMap(({ name, job }) =>
    (job ? recordNotes(job) : []).map((note) => noteSentence(name, note)),
  );

/** Reports the notes of completed jobs, which no error mentions, as warnings of the process. */
export class NoteWarnings {
  readonly #groups = new NoteGroups();

  add(job: Job): void {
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
