import { killedInNote } from "../../model/notes/background-note.ts";
import type { Attempt } from "../cluster-state.ts";

/** The background processes that a job has left. Level 11 reads them from the notes of its attempts. */
export const killedInNotes = (attempts: readonly Attempt[]): string | undefined =>
  attempts.map(({ detail }) => killedInNote(detail)).findLast(Boolean);
