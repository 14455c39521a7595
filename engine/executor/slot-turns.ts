import type { AttemptId, NodeId } from "../model/ids.ts";
import type { QueueOrder } from "../platform/host-link.ts";
import type { ClusterView } from "../state/cluster-state.ts";

export type SlotTurns = {
  /** Queued attempts that must not start yet. */
  readonly waiting: ReadonlySet<AttemptId>;
  /** Members of the queues whose task has ended. */
  readonly endedCount: number;
};

/** The node's slot queues in which attempts wait. */
export function queueOrdersOf(view: ClusterView, nodeId: NodeId): readonly QueueOrder[] {
  return [...view.slotQueues.on(nodeId).values()]
    .filter(({ queued }) => queued.length > 0)
    .map(({ holders, queued }) => ({
      holders: holders.map(({ id }) => id),
      queued: queued.map(({ id }) => id),
    }));
}

/**
 * A queued attempt may start once the log is certain to give it a slot, because enough tasks before
 * it have ended on this node. That stays true, so queues that are out of date only delay a start.
 */
export function slotTurns(
  queues: readonly QueueOrder[],
  hasEnded: (attemptId: AttemptId) => boolean,
): SlotTurns {
  const waiting = new Set<AttemptId>();
  let endedCount = 0;
  for (const { holders, queued } of queues) {
    let freeSlots = holders.filter(hasEnded).length;
    endedCount += freeSlots;
    for (const attemptId of queued) {
      if (hasEnded(attemptId)) endedCount += 1;
      else if (freeSlots > 0) freeSlots -= 1;
      else waiting.add(attemptId);
    }
  }
  return { waiting, endedCount };
}
