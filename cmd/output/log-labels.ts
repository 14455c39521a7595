import { cleanLine } from "../../engine/lib/clean-text.ts";
import { jobDisplayName } from "../../engine/ui/view/job-rows.ts";
import type { Selected } from "../jobs/select/selection.ts";
import type { LoggedJob } from "./read-logs.ts";

/**
 * Chooses each job's line prefix: none for a single job, its name if all names are distinct,
 * otherwise its id.
 */
export function withLabels(jobs: readonly Selected[]): readonly LoggedJob[] {
  if (jobs.length === 1) return jobs.map(({ id }) => ({ id, label: "" }));
  const names = jobs.map(({ job }) => (job === null || !job.spec?.name ? "" : jobDisplayName(job)));
  const areClear = !names.includes("") && new Set(names).size === names.length;
  const words = areClear ? names : jobs.map(({ id }) => cleanLine(id));
  const width = words.reduce((widest, word) => Math.max(widest, Bun.stringWidth(word)), 0);
  return jobs.map(({ id }, at) => {
    const word = words[at] ?? "";
    return { id, label: `${word}${" ".repeat(width - Bun.stringWidth(word))} | ` };
  });
}
