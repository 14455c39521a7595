import { formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobWindow } from "../job-list.ts";
import { type Line, plainLine } from "../line.ts";
import { listedJobs } from "../selection.ts";

/** The dead-letter queue: failed jobs that were neither retried nor dropped. */
export function deadLetterScreen(scene: Scene, rows: number): readonly Line[] {
  const { deadLetters, marked } = scene.ui;
  if (deadLetters === null) return [plainLine("   …", "muted")];
  const { total } = deadLetters;
  const jobs = listedJobs(scene.ui, scene.model);
  if (total === 0) return [plainLine("   The dead-letter queue is empty", "muted")];
  const count = `   ${formatCount(jobs.length)} of ${formatCount(total)} failed jobs, newest first`;
  const marks = marked.size === 0 ? "" : `, ${formatCount(marked.size)} marked`;
  return [...jobWindow(scene, rows - 1).lines, plainLine(count + marks, "muted")];
}
