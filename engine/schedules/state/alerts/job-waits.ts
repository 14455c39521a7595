import type { NodeId } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import { pausedMillis } from "../../../state/cluster/pause.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { isJobFinished } from "../../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { awayAmong } from "../../../state/nodes/away.ts";
import { jobAhead } from "../delivery-turns.ts";
import type { FireSchedule } from "../fire-schedule.ts";
import { tasksOf } from "../runs/run-attempts.ts";
import type { Schedule } from "../schedule.ts";
import { lastStartOf, scheduleJobs } from "./schedule-jobs.ts";

/** What an unfinished run does, as the one of its jobs that says most about it. */
export type JobWait = {
  readonly job: Job;
  /** The first of these that applies to any of its jobs. */
  readonly kind: (typeof KINDS)[number];
};

const KINDS = ["running", "node", "approval", "turn", "run", "held", "dependency"] as const;

/** What follows "waiting for". */
export const AWAITED: Readonly<Record<Exclude<JobWait["kind"], "running">, string>> = {
  node: "a node, capacity or quota",
  approval: "approval",
  turn: "its concurrency key",
  run: "an earlier run",
  held: "its release",
  dependency: "another job",
};

/** A working node acknowledges an assignment much sooner, even if it then has to pull an image. */
const PICKUP_MILLIS_MAX = 10_000;

/** One for each scheduled time with unfinished jobs. */
export function jobWaits(view: ClusterView, schedule: Schedule, now: number): readonly JobWait[] {
  const live = scheduleJobs(view, schedule).filter((job) => !isJobFinished(job));
  return [...Map.groupBy(live, ({ scheduled }) => scheduled?.at).values()].map((jobs) =>
    jobs
      .map((job) => ({ job, kind: waitOf(view, job, now) }))
      .reduce((first, one) => (KINDS.indexOf(one.kind) < KINDS.indexOf(first.kind) ? one : first)),
  );
}

/**
 * Whether a time is due while nothing runs, and an earlier job or deferred time waits for a node.
 * Call before the overlap policy applies.
 */
export function isStarved(applying: Applying, schedule: Schedule, command: FireSchedule): boolean {
  const { state, at } = applying;
  const { cause, instant, jobIds, missedAt } = command;
  if (cause !== "due" || jobIds.length === 0) return false;
  // The previous run has not had a whole period in which to start.
  if (pausedMillis(state, schedule.lastAt, at) > 0) return false;
  const waits = jobWaits(state, schedule, at);
  if (waits.some(({ kind }) => kind === "running")) return false;
  const isOwed = (schedule.absence?.owedSince ?? instant) < instant;
  const isLate = missedAt !== null || at - instant > schedule.jitterMillis + PICKUP_MILLIS_MAX;
  // A job that has started waits for a moment after an outage, and so does an array between elements.
  const lacksNode = (job: Job): boolean =>
    job.submittedAt < instant &&
    (lastStartOf(state, job) === null ||
      (!isLate && (!job.links?.elements || hasStoppedNode(state, job))));
  return isOwed || waits.some(({ kind, job }) => kind === "node" && lacksNode(job));
}

/** The node of the job's last attempt, if that node cannot finish it. */
export function lostNodeOf(view: ClusterView, { id }: Job): NodeId | undefined {
  const nodeId = view.attemptsOf(id).at(-1)?.nodeId;
  const node = nodeId && view.nodes.get(nodeId);
  return node && awayAmong([node], { to: "finish" }) ? nodeId : undefined;
}

function waitOf(view: ClusterView, job: Job, now: number): JobWait["kind"] {
  if (job.state === "pending" && job.reason === "held") return "held";
  if (job.state === "pending" && job.reason === "blocked") return blockerOf(view, job);
  return needsNode(view, job, now) ? "node" : "running";
}

function needsNode(view: ClusterView, job: Job, now: number): boolean {
  const { id, state, reason, links, run } = job;
  if (state === "pending") return reason !== "backoff" || (run?.notBefore ?? 0) <= now;
  if (links?.elements) {
    const elements = view.relations.liveElements(id);
    const jobs = elements.values().map((one) => view.jobs.get(one));
    return elements.size > 0 && jobs.every((one) => one && needsNode(view, one, now));
  }
  const attempt = view.attemptsOf(id).at(-1);
  const isIgnored = attempt?.state === "assigned" && now - attempt.assignedAt >= PICKUP_MILLIS_MAX;
  return isIgnored || lostNodeOf(view, job) !== undefined;
}

function blockerOf(view: ClusterView, job: Job): JobWait["kind"] {
  if (view.waits.forApproval.has(job.id)) return "approval";
  if (jobAhead(view, job) !== undefined) return "run";
  const key = specOf(job.spec).concurrency?.key;
  return key !== undefined && view.keyHolder(key) !== null ? "turn" : "dependency";
}

/** Whether the node of the last assigned element takes no more jobs. */
function hasStoppedNode(view: ClusterView, array: Job): boolean {
  const last = tasksOf(view, array).findLast(({ id }) => view.attemptsOf(id).length > 0);
  const nodeId = last && view.attemptsOf(last.id).at(-1)?.nodeId;
  const node = nodeId && view.nodes.get(nodeId);
  return nodeId !== undefined && awayAmong(node ? [node] : [], { to: "start" }) !== null;
}
