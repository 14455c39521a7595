import type { JobId, NodeId, UnixMillis } from "../../model/ids.ts";
import { JobsInOrder } from "../../scheduler/jobs-in-order.ts";
import { type IdleNodes, idleNodes } from "../../scheduler/unmet-demands.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { type Demand, readDemand } from "../../state/store/demand.ts";
import { queuePriority } from "../../state/store/pending-queue.ts";
import type { Schedule } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";

/** Beyond this many jobs, a run gets no anchor. Equal jobs for other nodes count as one. */
const EXAMINED_MAX = 1_024;

/**
 * The job behind which a run is queued: the first ready one that competes for its nodes, has no
 * higher priority, and has no anchor itself (ADR-0126).
 *
 * Invariant: the anchor can use a node of the run, and comes first there. The queue therefore
 * advances between two runs of a schedule, however often that is due.
 *
 * Example: S waits for a label that no node has, and B and C wait for the only slot. The anchor is
 * B. With S, every run would pass B and C, and frequent runs would starve them.
 */
export function chooseAnchor(
  view: ClusterView,
  schedule: Schedule,
  now: UnixMillis,
): JobId | undefined {
  if (view.ready(now).next().done) return undefined;
  const competes = competitionTest(idleNodes(view), schedule);
  const priority = Math.max(...scheduledSpecs(schedule.jobs).map(({ spec }) => spec.priority));
  const jobs = new JobsInOrder(view.readyKinds(now));
  for (let count = 0; count < EXAMINED_MAX; count++) {
    const head = jobs.next();
    if (head === undefined) break;
    if (!competes(head.demand)) continue;
    if (head.job.anchor === undefined && queuePriority(head.job) <= priority) return head.job.id;
    jobs.goOn(head);
  }
  return undefined;
}

function competitionTest(idle: IdleNodes, schedule: Schedule): (demand: Demand) => boolean {
  const known = new Map<string, readonly NodeId[]>();
  const nodesOf = (demand: Demand) =>
    known.getOrInsertComputed(demand.key, () => awaitedNodes(idle, demand));
  const own = new Set(
    schedule.jobs.flatMap(({ spec }) => nodesOf(readDemand(spec, schedule.principal))),
  );
  return (demand) => nodesOf(demand).some((id) => own.has(id));
}

/** A job waits for a node that is lost or drained only if no other suits it. */
function awaitedNodes(idle: IdleNodes, demand: Demand): readonly NodeId[] {
  const suitable = idle.suitableFor(demand);
  const open = suitable.filter(({ liveness, drain }) => liveness === "alive" && drain === null);
  return (open.length > 0 ? open : suitable).map(({ id }) => id);
}
