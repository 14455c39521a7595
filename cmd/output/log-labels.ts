import { cleanLine } from "../../engine/lib/clean-text.ts";
import { jobDisplayName } from "../../engine/ui/view/job-rows.ts";
import type { World } from "../cli/world.ts";
import type { Selected } from "../jobs/select/selection.ts";
import { displayLine } from "../print/display-line.ts";
import { failureLine } from "../schedules/run-failures.ts";
import type { LoggedJob } from "./read-logs.ts";

const FAILURES_MAX = 10;

/** A label has no run, and a single job has no label, so the failures among the jobs are named. */
export function noteFailures(jobs: readonly Selected[], world: World): void {
  const failed = jobs.flatMap(({ job }) =>
    job?.state === "failed" && (job.schedule || job.array) ? job : [],
  );
  const lines = failed.slice(0, FAILURES_MAX).map((job) => `${job.id} failed: ${failureLine(job)}`);
  if (failed.length > lines.length) lines.push(`${failed.length - lines.length} more failed`);
  for (const line of lines) world.err(`nl: ${displayLine(line, world.errIsTerminal)}\n`);
}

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
