import { firstLack } from "../../model/jobs/constraints.ts";
import { teamNameOf } from "../../model/users/team-name.ts";
import { namesMissingNode } from "../../scheduler/away.ts";
import { demandOf } from "../../scheduler/capacity.ts";
import { isOutdated } from "../../scheduler/feasibility.ts";
import { type Cause, userName, workerCause } from "../../scheduler/worker-cause.ts";
import type { ClusterView, Job, NodeRecord } from "../../state/cluster-state.ts";
import { workersOf } from "../../state/nodes/personal-workers.ts";
import { type Demand, type NodeRequirements, readDemand } from "../../state/store/demand.ts";
import { isAway } from "../state/absence.ts";
import { scheduleJobs } from "../state/alerts/schedule-jobs.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";

type ScheduleAlert = { readonly schedule: string; readonly kind: string; readonly detail: string };

/** The alerts that a waiting job can cause. */
const WAITING_KINDS = ["stuck", "no_success_for", "done_by", "running_for"];

const ADD_MACHINE = "run nl worker up on that machine, or change the schedule (nl help machines)";

/** The text of an active alert, with the personal worker that a run of its schedule waits for. */
export function detailWithWorker(view: ClusterView, alert: ScheduleAlert): string {
  const schedule = view.records(SCHEDULE).get(alert.schedule);
  if (schedule === undefined || !WAITING_KINDS.includes(alert.kind)) return alert.detail;
  const demands = scheduleJobs(view, schedule).filter(needsNode).map(demandOf);
  const cause = firstCause(view, demands) ?? workerOfAbsence(view, schedule);
  if (cause === null) return alert.detail;
  const namesNode = alert.kind === "stuck" && demands.length === 0;
  return `${alert.detail}; ${namesNode ? "" : `a job ${cause.words}: `}${cause.remedy}`;
}

/** The personal worker for which the times of a schedule are deferred. */
export function workerOfAbsence(view: ClusterView, schedule: Schedule): Cause | null {
  const jobs = isAway(schedule) ? schedule.jobs : [];
  const demands = jobs.map(({ spec }) => readDemand(spec, schedule.principal));
  const missing = demands.find((demand) => namesMissingNode(view, demand));
  const cause = firstCause(view, missing ? [missing] : demands);
  // The text of such an absence names the machine, but no account.
  return missing && cause ? { ...cause, remedy: ADD_MACHINE } : cause;
}

function firstCause(view: ClusterView, demands: readonly Demand[]): Cause | null {
  for (const requirements of new Set(demands.map((one) => one.requirements))) {
    const cause = awaitedWorker(view, requirements);
    if (cause !== null) return cause;
  }
  return null;
}

/** An array is running while its elements wait. */
const needsNode = ({ state, reason }: Job): boolean =>
  state === "running" || (state === "pending" && reason !== "held" && reason !== "blocked");

function awaitedWorker(view: ClusterView, requirements: NodeRequirements): Cause | null {
  const { principal, hereLevel } = requirements;
  if (hereLevel === undefined || teamNameOf(userName(principal)) !== null) return null;
  const needs = requirements.needs.filter(({ field }) => field === "here");
  const offering = [...workersOf(view, principal), ...view.commonNodes.values()].filter(
    ({ labels }) => firstLack(needs, labels, principal) === null,
  );
  const [first] = offering;
  if (first === undefined) {
    const machine = needs.find((need) => need.machine)?.machine?.replaceAll(",", " or ");
    const words = `waits for the account of ${userName(principal)} on ${machine ?? "its machine"}`;
    return { words, remedy: "in that account, run nl worker up" };
  }
  const works = (node: NodeRecord) => node.liveness === "alive" && !isOutdated(node, requirements);
  if (first.owner === undefined || offering.some(works)) return null;
  return workerCause(first, isOutdated(first, requirements) ? "outdated" : "offline");
}
