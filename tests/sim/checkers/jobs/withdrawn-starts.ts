import type { AttemptId, NodeId } from "../../../../engine/model/ids.ts";
import type { TaskHost } from "../../../../engine/platform/task-host.ts";
import { currentPause } from "../../../../engine/state/cluster/pause.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { must } from "../../checker.ts";

/**
 * The attempts that were assigned ahead, and that a recall, a drain or a cancellation takes back.
 * A pause takes back every attempt.
 */
export function withdrawnFrom(view: ClusterView, nodeId: NodeId): readonly AttemptId[] {
  if (currentPause(view)) return view.liveAttempts(nodeId).map(({ id }) => id);
  const isDraining = (view.nodes.get(nodeId)?.drain ?? null) !== null;
  return view
    .liveAttempts(nodeId)
    .filter(({ ahead, isRecalled, jobId }) => {
      const isCancelled = (view.jobs.get(jobId)?.run?.cancelRequestedAt ?? null) !== null;
      return ahead !== "" && (isRecalled || isDraining || isCancelled);
    })
    .map(({ id }) => id);
}

/**
 * An agent does not start an attempt after it has learned that the attempt is withdrawn. It may
 * repeat a start that it requested before. O(live attempts of the node)
 */
export function withoutWithdrawnStarts(
  host: TaskHost,
  withdrawn: () => readonly AttemptId[],
): TaskHost {
  const requested = new Set<AttemptId>();
  const check = (attemptId: AttemptId): void => {
    const isAllowed = requested.has(attemptId) || !withdrawn().includes(attemptId);
    must(isAllowed, "withdrawn attempts do not start", () => `${attemptId} is started`);
  };
  return {
    start: (...call) => host.start(...call),
    stopTask: (...call) => host.stopTask(...call),
    decline: (...call) => host.decline(...call),
    removeTask: (...call) => host.removeTask(...call),
    renewLease: (...call) => host.renewLease(...call),
    stop: () => host.stop(),
    startTask: (request, ...rest) => {
      check(request.attemptId);
      requested.add(request.attemptId);
      host.startTask(request, ...rest);
    },
    startInTurn: (request, ...rest) => {
      check(request.attemptId);
      host.startInTurn(request, ...rest);
    },
  };
}
