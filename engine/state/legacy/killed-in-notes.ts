import { killedInNote } from "../../model/notes/background-note.ts";
import type { ClusterView, Job } from "../cluster-state.ts";

/** The background processes that a job has left, for attempts that report them only as text. */
export const killedInNotes = (view: ClusterView, job: Job): string | undefined =>
  detailsOf(view, job).map(killedInNote).findLast(Boolean);

/** An array can have 100,000 elements, so attempts are looked up only if they can have a note. */
const detailsOf = (view: ClusterView, { id, run }: Job): readonly string[] =>
  run === null || (run.attempt <= 1 && run.detail === "")
    ? []
    : view.attemptsOf(id).map(({ detail }) => detail);
