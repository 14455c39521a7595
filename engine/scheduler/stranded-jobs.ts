import type { ClusterView, Job } from "../state/cluster-state.ts";
import { tasksOf } from "../state/runs/run-attempts.ts";
import { activeJobs } from "../state/schedules/overlap.ts";
import type { Schedule } from "../state/schedules/schedule.ts";
import { readDemand } from "../state/store/demand.ts";
import { demandOf } from "./capacity.ts";
import type { IdleNodes } from "./unmet-demands.ts";

/**
 * The jobs that block the later runs of a schedule, because they wait for a node that its definition
 * no longer needs. An example is the run that came due before a schedule was moved off a lost machine.
 */
export function strandedJobs(view: ClusterView, schedule: Schedule, idle: IdleNodes): Job[] {
  const { overlap, jobs, principal } = schedule;
  if (overlap === "allow" || overlap === "replace") return [];
  const { regular, backfill } = activeJobs(view, schedule);
  const active = [...regular, ...backfill].flatMap((jobId) => view.jobs.get(jobId) ?? []);
  if (active.length === 0) return [];
  const defined = new Set(jobs.map(({ spec }) => readDemand(spec, principal).key));
  return active.filter((job) => !defined.has(demandOf(job).key) && lacksNode(view, job, idle));
}

function lacksNode(view: ClusterView, job: Job, idle: IdleNodes): boolean {
  const alive = idle.suitableFor(demandOf(job)).filter(({ liveness }) => liveness === "alive");
  if (alive.some(({ drain }) => drain === null)) return false;
  // A task that has started can finish on a drained node.
  return (
    alive.length === 0 || [job, ...tasksOf(view, job)].some(({ state }) => state === "pending")
  );
}

/** The cause and the remedy, for one of `strandedJobs`. */
export function strandedText({ id, links }: Job): string {
  const command = links?.flow ? `flow cancel ${links.flow}` : `cancel ${id}`;
  return `job ${id} of an earlier run waits for a node that is not available (to end that run: nl ${command})`;
}
