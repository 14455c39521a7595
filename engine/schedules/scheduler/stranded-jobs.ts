import type { UnixMillis } from "../../model/ids.ts";
import { awayNodes, namesMissingNode } from "../../scheduler/away.ts";
import { demandOf } from "../../scheduler/capacity.ts";
import type { IdleNodes } from "../../scheduler/unmet-demands.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { type Demand, readDemand } from "../../state/store/demand.ts";
import { activeJobs } from "../state/overlap.ts";
import { tasksOf } from "../state/runs/run-attempts.ts";
import type { Schedule } from "../state/schedule.ts";
import { mayWithdraw } from "../state/withdraw-run.ts";

/**
 * The jobs that block the later runs of a schedule, because they wait for a node that its definition
 * no longer needs. An example is the run that came due before a schedule was moved off a lost machine.
 */
export function strandedJobs(view: ClusterView, schedule: Schedule, idle: IdleNodes): Job[] {
  if (schedule.overlap === "allow" || schedule.overlap === "replace") return [];
  const outdated = outdatedJobs(view, schedule).filter((job) => lacksNode(view, job, idle));
  const withdrawn = outdated.length === 0 ? [] : withdrawnTimes(view, schedule);
  return outdated.filter(({ scheduled }) => !withdrawn.some((at) => at === scheduled?.at));
}

/** The runs that wait for a machine which has left the cluster and the definition. Newest first. */
export function withdrawnTimes(view: ClusterView, schedule: Schedule): readonly UnixMillis[] {
  const missing = new Map<string, boolean>();
  const isMissing = (demand: Demand): boolean =>
    missing.getOrInsertComputed(demand.key, () => namesMissingNode(view, demand));
  const jobs = outdatedJobs(view, schedule).filter((job) => isMissing(demandOf(job)));
  if (jobs.length === 0 || demandsOf(schedule).some(isMissing)) return [];
  const times = new Set(jobs.flatMap(({ scheduled }) => scheduled?.at ?? []));
  return [...times].filter((at) => mayWithdraw(view, schedule, at)).sort((a, b) => b - a);
}

/** The unfinished jobs that need other nodes than any step of the present definition. */
function outdatedJobs(view: ClusterView, schedule: Schedule): readonly Job[] {
  const { regular, backfill } = activeJobs(view, schedule);
  const active = [...regular, ...backfill].flatMap((jobId) => view.jobs.get(jobId) ?? []);
  if (active.length === 0) return [];
  const defined = new Set(demandsOf(schedule).map(({ key }) => key));
  return active.filter((job) => !defined.has(demandOf(job).key));
}

/** The leader repeats the question for each running schedule, and decoding the specs is most of the work. */
const knownDemands = new WeakMap<Schedule["jobs"], readonly Demand[]>();

const demandsOf = ({ jobs, principal }: Schedule): readonly Demand[] =>
  knownDemands.getOrInsertComputed(jobs, () => jobs.map(({ spec }) => readDemand(spec, principal)));

function lacksNode(view: ClusterView, job: Job, idle: IdleNodes): boolean {
  const away = awayNodes({ idle, down: new Set() }, demandOf(job));
  if (away === null) return false;
  // A task that has started can finish on a drained node.
  return (
    away.every(({ node }) => node.liveness === "lost") ||
    [job, ...tasksOf(view, job)].some(({ state }) => state === "pending")
  );
}

/** The cause and the remedy, for one of `strandedJobs`. */
export function strandedText({ id, links }: Job): string {
  return `job ${id} of an earlier run waits for a node that is not available (to end that run: nl cancel ${links?.flow || id})`;
}
