import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { jobDisplayName } from "../../engine/ui/view/job-rows.ts";
import type { World } from "../cli/world.ts";
import type { Selected } from "../jobs/select/selection.ts";
import { displayLine } from "../print/display-line.ts";
import { failureLine } from "../schedules/run-failures.ts";
import type { LoggedJob } from "./read-logs.ts";

/** A job, or one attempt of it, with the text before each of its lines. */
export type NamedJob = Selected & { readonly name: string; readonly attempt?: number };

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

/** No name for a single job, its own if all names are distinct, and otherwise its id. */
export function withNames(jobs: readonly Selected[]): readonly NamedJob[] {
  if (jobs.length === 1) return jobs.map((one) => ({ ...one, name: "" }));
  const names = jobs.map(({ job }) => (job === null || !job.spec?.name ? "" : jobDisplayName(job)));
  const areClear = !names.includes("") && new Set(names).size === names.length;
  return jobs.map((one, at) => ({
    ...one,
    name: areClear ? (names[at] ?? "") : cleanLine(one.id),
  }));
}

/** Pads the names to one width. */
export function withLabels(jobs: readonly NamedJob[]): readonly LoggedJob[] {
  const width = jobs.reduce((widest, { name }) => Math.max(widest, Bun.stringWidth(name)), 0);
  return jobs.map(({ id, name, attempt }) => {
    const label = name && `${name}${" ".repeat(width - Bun.stringWidth(name))} | `;
    return { id, label, attempt };
  });
}
