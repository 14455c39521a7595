import {
  declineOf,
  hasUnwantedTask,
  type ReconcileInput,
  reconcile,
  type WantedAttempt,
} from "../executor/reconcile.ts";
import { queueOrdersOf } from "../executor/slot-turns.ts";
import { taskRequest } from "../executor/task-request.ts";
import { wantedAttempts } from "../executor/wanted-attempts.ts";
import type { AttemptId, UnixMillis } from "../model/ids.ts";
import { stringSizes } from "../model/job-fields/program-size.ts";
import type { HostBeat, HostOrders } from "../platform/host-link.ts";
import type { TaskRequest, TaskStop } from "../platform/task-host.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";
import { isQueued } from "../state/jobs/attempts/assigned-ahead.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { SECRET } from "../state/secrets/secret.ts";

export type Decided = Pick<HostOrders, "stops" | "declines" | "settled" | "queues"> & {
  readonly starts: readonly TaskRequest[];
  /** Reports that the log does not show yet. */
  readonly reports: readonly AttemptReport[];
};

/** A worker node rejects a response of 16 MiB, and with it the renewal of its lease. */
const STARTS_BYTES_MAX = 4 * 1024 * 1024;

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
  { nodeId, tasks: reported, agent }: HostBeat,
  view: ClusterView,
  now: UnixMillis,
): Decided {
  const tasks = new Map(reported.map((task) => [task.attemptId, task]));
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
  const due = missing.filter((one) => mayStart(one) && !isKept(one));
  const starts = hasUnwantedTask(tasks, wanted) ? [] : firstRequests(view, due);
  const declines = missing.filter((one) => !mayStart(one)).map(({ attempt }) => declineOf(attempt));
  return { starts, stops, declines, settled, queues: queueOrdersOf(view, nodeId), reports };
}

/** As many requests as fit into one response, and at least one. The next heartbeat gets more. */
function firstRequests(view: ClusterView, due: readonly WantedAttempt[]): readonly TaskRequest[] {
  const requests: TaskRequest[] = [];
  let bytes = 0;
  for (const { attempt } of due) {
    if (bytes >= STARTS_BYTES_MAX) break;
    const request = taskRequest(view, attempt, { clusterId: view.clusterId, specOf });
    if (request === null) continue;
    requests.push(request);
    bytes += (view.jobs.get(attempt.jobId)?.spec.bytes.length ?? 0) + addedBytes(view, request);
  }
  return requests;
}

/** An upper bound of what a start has beyond the stored spec: its item and its secrets. */
function addedBytes(view: ClusterView, { spec }: TaskRequest): number {
  const secrets = spec.secrets.map(
    ({ name }) => view.records(SECRET).get(name)?.sealed.length ?? 0,
  );
  return [...stringSizes(spec), ...secrets].reduce((sum, bytes) => sum + bytes, 0);
}
