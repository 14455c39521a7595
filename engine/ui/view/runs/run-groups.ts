import type { Job } from "../../../client/client.ts";
import { counted } from "../format.ts";
import { runDate } from "./run-text.ts";

/** A row of a job list: a job, or the heading above the jobs of one run of a flow. */
export type ListRow = {
  /** For a heading, the first of its jobs. */
  readonly job: Job;
  /** The position of `job` among the listed jobs. */
  readonly at: number;
  /** The listed jobs of the run; null if the job has no heading. */
  readonly run: readonly Job[] | null;
  readonly isHeading: boolean;
};

const runId = ({ origin, flow }: Job): string => origin?.flowId ?? flow;

/** Moves the jobs of each run up to the first of them. `inStepOrder` also sorts them as their flow does. */
export const groupedByRun = (jobs: readonly Job[], inStepOrder: boolean): readonly Job[] =>
  [...Map.groupBy(jobs, (job) => runId(job) || job.id).values()].flatMap((run) =>
    inStepOrder ? run.sort(bySteps) : run,
  );

const bySteps = (a: Job, b: Job): number =>
  a.submittedIndex - b.submittedIndex || a.submittedOrder - b.submittedOrder;

const cache = new WeakMap<readonly Job[], readonly ListRow[]>();

/** The rows of jobs that `groupedByRun` has ordered. Cached, because every frame needs them. */
export function withHeadings(jobs: readonly Job[]): readonly ListRow[] {
  const known = cache.get(jobs);
  if (known !== undefined) return known;
  const runs = Map.groupBy(jobs, runId);
  const rows = jobs.flatMap((job, at) => {
    const run = runId(job) === "" ? null : (runs.get(runId(job)) ?? null);
    const row = { job, at, run, isHeading: false };
    return run?.[0] === job ? [{ ...row, isHeading: true }, row] : row;
  });
  cache.set(jobs, rows);
  return rows;
}

export const withoutHeadings = (jobs: readonly Job[]): readonly ListRow[] =>
  jobs.map((job, at) => ({ job, at, run: null, isHeading: false }));

/** The newest flow of a run, which has the latest state of every step. */
export function newestFlow({ job, run }: ListRow): string {
  const inFlows = (run ?? []).filter(({ flow }) => flow !== "");
  return inFlows.sort((a, b) => b.submittedIndex - a.submittedIndex)[0]?.flow ?? runId(job);
}

/** What follows the name in a heading: `2026-12-24 02:15`, the flow's ID and `4 jobs`. */
export function headingFacts(row: ListRow): readonly string[] {
  const { scheduledAt, origin } = row.job;
  const date = scheduledAt === undefined ? [] : [runDate(scheduledAt, origin?.timezone)];
  return [...date, newestFlow(row), counted(row.run?.length ?? 0, "job")];
}
