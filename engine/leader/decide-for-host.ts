import {
  declineOf,
  type ReconcileInput,
  reconcile,
  type WantedAttempt,
} from "../executor/reconcile.ts";
import { queueOrdersOf } from "../executor/slot-turns.ts";
import { wantedAttempts } from "../executor/wanted-attempts.ts";
import type { AttemptId, UnixMillis } from "../model/ids.ts";
import type { HostBeat, HostOrders } from "../platform/host-link.ts";
import type { TaskRequest, TaskStop } from "../platform/task-host.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";
import { isQueued } from "../state/jobs/attempts/assigned-ahead.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { taskSpec } from "../state/jobs/task-spec.ts";

export type Decided = Pick<HostOrders, "stops" | "declines" | "settled" | "queues"> & {
  readonly starts: readonly TaskRequest[];
  /** Reports that the log does not show yet. */
  readonly reports: readonly AttemptReport[];
};

const NOTHING: Pick<ReconcileInput, "starting" | "givenUp" | "waiting"> = {
  waiting: new Set(),
  starting: new Set(),
  givenUp: new Map(),
};

/**
 * Reconciles on behalf of a worker node: compares the leader's state with the tasks that the node
 * reports, as an agent does with its own state. A heartbeat may be stale, so a missing task proves
 * nothing. Instead the host is ordered to record the attempt as ended, and does so only if it does
 * not have the task.
 */
export function decideForHost(
  { nodeId, tasks: told, agent }: HostBeat,
  view: ClusterView,
  now: UnixMillis,
): Decided {
  const tasks = new Map(told.map((task) => [task.attemptId, task]));
  const wanted = wantedAttempts(view, { nodeId, tasks, specOf });
  const attempts = new Map([...wanted].filter(([attemptId]) => tasks.has(attemptId)));
  const drain = view.nodes.get(nodeId)?.drain ?? null;
  const { appliedIndex } = view;
  const seen = { nodeId, attempts, tasks, drain, now, appliedIndex, isListed: true, mayAct: true };
  const stops: TaskStop[] = [];
  const settled: AttemptId[] = [];
  const reports: AttemptReport[] = [];
  for (const action of reconcile({ ...seen, ...NOTHING })) {
    if (action.kind === "stop") stops.push(action);
    else if (action.kind === "report") reports.push(action.report);
    else if (action.kind === "settle" || action.kind === "remove") settled.push(action.attemptId);
  }
  const missing = [...wanted.values()].filter(({ attempt }) => !tasks.has(attempt.id));
  const takesWork = agent !== null && drain === null;
  const mayStart = ({ attempt, isCancelling }: WantedAttempt): boolean =>
    takesWork && attempt.state === "assigned" && !isCancelling && !attempt.isRecalled;
  const kept = new Set(agent?.queued);
  const isKept = ({ attempt }: WantedAttempt): boolean => isQueued(attempt) && kept.has(attempt.id);
  const starts = missing
    .filter((one) => mayStart(one) && !isKept(one))
    .flatMap((one) => requestOf(view, one));
  const declines = missing.filter((one) => !mayStart(one)).map(({ attempt }) => declineOf(attempt));
  return { starts, stops, declines, settled, queues: queueOrdersOf(view, nodeId), reports };
}

function requestOf(view: ClusterView, { attempt }: WantedAttempt): readonly TaskRequest[] {
  const job = view.jobs.get(attempt.jobId);
  if (job === undefined) return [];
  const { id: attemptId, fence } = attempt;
  const { clusterId } = view;
  const spec = taskSpec(view, job, specOf(job.spec));
  return [
    { attemptId, fence, clusterId, principal: job.principal, spec, array: job.links?.array ?? "" },
  ];
}
