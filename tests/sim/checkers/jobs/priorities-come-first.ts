import type { NodeId } from "../../../../engine/model/ids.ts";
import type { Plan } from "../../../../engine/scheduler/plan.ts";
import type { Attempt, ClusterView, Job } from "../../../../engine/state/cluster-state.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";
import type { Coverage } from "../../coverage.ts";
import { needsOnlyCapacity } from "./queues-keep-order.ts";

const NAME = "priorities come first";

type Queued = { readonly attempt: Attempt; readonly job: Job };

/**
 * Assigning ahead lets no job pass one with a higher priority. While a job waits, whether pending
 * or queued, a plan recalls every queued attempt of a lower priority and queues no new one. It gives
 * no job a free slot that a queued attempt of a higher priority could use.
 * O(ready jobs + live attempts)
 */
export function prioritiesComeFirst(coverage: Coverage): Checker {
  return {
    name: NAME,
    onPlan: (plan, view, suspects) => {
      if (!view.slotQueues.hasQueued && !plan.assignments.some(({ isAhead }) => isAhead)) return;
      const open = [...view.nodes.values()]
        .filter(({ id, drain, roles }) => !suspects.has(id) && !drain && roles.includes("worker"))
        .filter(({ liveness, registered }) => liveness === "alive" && registered)
        .map(({ id }) => id);
      coverage.recalledForPriority += mustMakeWay(plan, view, queuedOn(open, view));
      mustLeaveFreeSlots(plan, view, open);
    },
  };
}

function queuedOn(nodeIds: readonly NodeId[], view: ClusterView): readonly Queued[] {
  return nodeIds
    .flatMap((nodeId) => view.liveAttempts(nodeId))
    .filter(({ ahead, state }) => ahead === "queued" && state === "assigned")
    .flatMap((attempt) => {
      const job = view.jobs.get(attempt.jobId);
      return job === undefined ? [] : { attempt, job };
    });
}

/** Returns the number of attempts that had to be recalled. */
function mustMakeWay(plan: Plan, view: ClusterView, queued: readonly Queued[]): number {
  const ahead = plan.assignments.filter(({ isAhead }) => isAhead).map(({ jobId }) => jobId);
  const placed = plan.assignments.filter(({ isAhead }) => !isAhead).map(({ jobId }) => jobId);
  const staying = queued.filter(({ attempt }) => !attempt.isRecalled);
  const waiting = [...view.ready(view.appliedAt), ...staying.map(({ job }) => job)].filter(
    (job) => needsOnlyCapacity(view, job) && !placed.includes(job.id),
  );
  const highest = Math.max(...waiting.map(priorityOf));
  for (const job of ahead.flatMap((jobId) => view.jobs.get(jobId) ?? [])) {
    must(priorityOf(job) >= highest, NAME, () => `${job.id} is queued before priority ${highest}`);
  }
  const inTheWay = staying.filter(({ job }) => priorityOf(job) < highest);
  for (const { id } of inTheWay.map(({ attempt }) => attempt)) {
    must(plan.recalls.includes(id), NAME, () => `${id} stays in the way of priority ${highest}`);
  }
  return inTheWay.length;
}

/** Covers the plain case: no node has any other free capacity that the queued job could use. */
function mustLeaveFreeSlots(
  { assignments }: Plan,
  view: ClusterView,
  open: readonly NodeId[],
): void {
  const queued = queuedOn(open, view);
  const given = assignments.filter(({ isAhead }) => !isAhead);
  const freeCpuMillis = (nodeId: NodeId): number =>
    given
      .filter((one) => one.nodeId === nodeId)
      .reduce(
        (free, { jobId }) => free - cpuOf(view.jobs.get(jobId)),
        (view.nodes.get(nodeId)?.cpuMillis ?? 0) - view.heldOn(nodeId).cpuMillis,
      );
  for (const { jobId } of given) {
    const later = view.jobs.get(jobId);
    const passed = queued.find(({ job }) => {
      if (later === undefined || priorityOf(job) <= priorityOf(later)) return false;
      if (!needsOnlyCapacity(view, job) || cpuOf(job) > cpuOf(later)) return false;
      return open.every((nodeId) => freeCpuMillis(nodeId) < cpuOf(job));
    });
    must(passed === undefined, NAME, () => `${jobId} gets a slot before ${passed?.attempt.id}`);
  }
}

const priorityOf = ({ spec }: Job): number => specOf(spec).priority;

const cpuOf = (job: Job | undefined): number =>
  job === undefined ? 0 : specOf(job.spec).resources.cpuMillis;
