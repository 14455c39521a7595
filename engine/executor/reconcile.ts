import type { AttemptId, Index, NodeId, UnixMillis } from "../model/ids.ts";
import { ABANDONED_ENDS, neverStarted } from "../model/jobs/run-facts.ts";
import type { Declined, StopReason, TaskStatus } from "../platform/task-host.ts";
import type { Attempt, DrainIntent } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";
import { endedReport, phaseReport, reportedDetail, taskReport } from "./report.ts";

/** An attempt of this node as the replicated state shows it. */
export type WantedAttempt = {
  readonly attempt: Attempt;
  /**
   * `live`: not finished. `awaited`: marked as lost, but a result would still be accepted, because
   * the job has no newer attempt. `over`: no longer needed.
   */
  readonly phase: "live" | "awaited" | "over";
  readonly isCancelling: boolean;
  readonly graceMillis: number;
  /** The deadline of a drain does not stop it. */
  readonly outlastsDrain?: boolean;
};

export type ReconcileInput = {
  readonly nodeId: NodeId;
  /** Every live attempt of this node, and the known attempt of every task. */
  readonly attempts: ReadonlyMap<AttemptId, WantedAttempt>;
  /** The task host's tasks, except the settled ones. */
  readonly tasks: ReadonlyMap<AttemptId, TaskStatus>;
  /** Attempts whose start was requested but that are not in `tasks` yet. */
  readonly starting: Pick<ReadonlySet<AttemptId>, "has">;
  /**
   * Attempts that the task host has rejected for longer than the start timeout, with the reason.
   */
  readonly givenUp: ReadonlyMap<AttemptId, string>;
  /** Queued attempts whose turn has not come. */
  readonly waiting: Pick<ReadonlySet<AttemptId>, "has">;
  /** Whether the task host is connected and has listed every task. If not, nothing is concluded. */
  readonly isListed: boolean;
  /** Whether the lease is valid and its commit index has been applied on this node. */
  readonly mayAct: boolean;
  readonly drain: DrainIntent | null;
  readonly now: UnixMillis;
  /** The local applied index. Attempts from later entries are not known yet. */
  readonly appliedIndex: Index;
};

export type Action =
  | { readonly kind: "start" | "decline"; readonly attempt: Attempt }
  | {
      readonly kind: "stop";
      readonly attemptId: AttemptId;
      readonly reason: StopReason;
      readonly graceMillis: number;
    }
  | { readonly kind: "report"; readonly report: AttemptReport }
  /** The task has finished and its result is committed. Only its output is still needed. */
  | { readonly kind: "settle"; readonly attemptId: AttemptId }
  /** The task has finished and the cluster no longer knows it. */
  | { readonly kind: "remove"; readonly attemptId: AttemptId };

const CANCELLED_EARLY = { end: "cancelled", detail: "cancelled before it started" } as const;

/** The grace period of an unwanted task whose spec is no longer known. */
const UNKNOWN_GRACE_MILLIS = 10_000;

/**
 * Compares what this machine should run with what it runs. Total and idempotent: it returns the
 * same actions until they take effect, and the caller paces them.
 *
 * Both inputs can be out of date, so missing information never counts as absence:
 *
 * - Nothing is decided until the task host has listed all its tasks.
 * - A task is started, or removed as unknown, only with `mayAct`: a valid lease and a current state.
 * - No task starts while an unwanted one runs, whose key or capacity it may have taken over.
 * - Only an attempt that the log shows as `assigned` gets a new task, so none starts twice.
 *
 * For example, an agent restarts, and finds a running task with the fence 900 while it has applied
 * only 850 entries. It does not know the attempt, but leaves the task alone. Once it has caught up,
 * the attempt is either live, and the task continues, or finished, and the task is stopped.
 */
export function reconcile(input: ReconcileInput): readonly Action[] {
  if (!input.isListed) return [];
  const actions: Action[] = [];
  const forStarts = hasUnwantedTask(input.tasks, input.attempts)
    ? { ...input, mayAct: false }
    : input;
  for (const wanted of input.attempts.values()) {
    if (wanted.phase !== "live") continue;
    const task = input.tasks.get(wanted.attempt.id);
    if (task === undefined) actions.push(...withoutTask(forStarts, wanted));
    else actions.push(...withTask(input, wanted, task));
  }
  for (const task of input.tasks.values()) {
    const wanted = input.attempts.get(task.attemptId);
    if (wanted?.phase !== "live") actions.push(...notLive(input, wanted, task));
  }
  return actions;
}

/** Whether a task still runs although its attempt has ended, as after the absence of its node. */
export const hasUnwantedTask = (
  tasks: ReconcileInput["tasks"],
  attempts: ReconcileInput["attempts"],
): boolean =>
  tasks
    .values()
    .some(
      ({ attemptId, phase }) => phase !== "exited" && isGivenUp(attempts.get(attemptId)?.attempt),
    );

/** The leader has ended it without an exit status. A stale heartbeat also lists tasks that have one. */
function isGivenUp(attempt: Attempt | undefined): boolean {
  if (attempt === undefined || attempt.state === "lost") return true;
  return attempt.end === "cancelled" && attempt.exitCode === null && attempt.signal === "";
}

/**
 * A report may arrive at any later time, so it must stay true. That an attempt never starts is
 * therefore not reported from here: the task host records it first, and then rejects a later start.
 */
function withoutTask(input: ReconcileInput, wanted: WantedAttempt): readonly Action[] {
  const { attempt } = wanted;
  // The host may already have the task, so conclude nothing. It then ignores either call.
  if (input.starting.has(attempt.id)) {
    if (attempt.isRecalled && attempt.state === "assigned") return [{ kind: "decline", attempt }];
    return input.mayAct ? [{ kind: "start", attempt }] : [];
  }
  const rejection = input.givenUp.get(attempt.id);
  if (rejection !== undefined) return [report(givenUpReport(input.nodeId, wanted, rejection))];
  if (!mayStart(wanted, input.drain)) return [{ kind: "decline", attempt }];
  return input.mayAct && !input.waiting.has(attempt.id) ? [{ kind: "start", attempt }] : [];
}

/** Whether a live attempt that has no task should get one. */
export function mayStart(wanted: WantedAttempt, drain: DrainIntent | null): boolean {
  const { attempt } = wanted;
  const isLeaving = attempt.isRecalled || drain !== null;
  return attempt.state === "assigned" && !wanted.isCancelling && !isLeaving;
}

/** The task host can record nothing, so the log must rule out a later start instead. */
function givenUpReport(nodeId: NodeId, wanted: WantedAttempt, detail: string): AttemptReport {
  const { attempt } = wanted;
  if (attempt.state !== "assigned") {
    return endedReport(nodeId, attempt, { end: "agent-fault", detail });
  }
  if (wanted.isCancelling) return endedReport(nodeId, attempt, CANCELLED_EARLY);
  // An attempt committed as starting is never started again, even after an agent restart. Only
  // then is it safe to end it here and run it elsewhere.
  return phaseReport(nodeId, attempt, "starting");
}

function exitReport(input: ReconcileInput, wanted: WantedAttempt, task: TaskStatus): AttemptReport {
  const { nodeId, drain } = input;
  const { attempt } = wanted;
  if (attempt.state === "assigned" && neverStarted(task)) {
    if (wanted.isCancelling) return endedReport(nodeId, attempt, CANCELLED_EARLY);
    // The log accepts `declined` only during a drain; unlike an exit, it is not charged to the job.
    if (drain !== null) return phaseReport(nodeId, attempt, "declined");
  }
  return taskReport(nodeId, attempt, task);
}

/** How the task host records an attempt that it does not have and must not start. */
export const declineOf = ({ id, fence, state }: Attempt): Declined => ({
  attemptId: id,
  fence,
  // The host journals before it starts, so a started task that it does not know is gone for good.
  end: state === "assigned" ? "drained" : "agent-fault",
});

function withTask(
  input: ReconcileInput,
  wanted: WantedAttempt,
  task: TaskStatus,
): readonly Action[] {
  const { attempt } = wanted;
  if (task.phase === "exited") return [report(exitReport(input, wanted, task))];
  const actions: Action[] = [];
  const phase = reportablePhase(attempt, task);
  if (phase !== null) actions.push(report(phaseReport(input.nodeId, attempt, phase, task)));
  const reason = stopReason(input, wanted);
  if (reason !== null && task.phase !== "stopping") {
    const { graceMillis } = wanted;
    actions.push({ kind: "stop", attemptId: attempt.id, reason, graceMillis });
  }
  return actions;
}

/** The phase that the log does not show yet, or null. */
function reportablePhase(attempt: Attempt, task: TaskStatus): "starting" | "running" | null {
  if (task.phase === "running") return attempt.state === "running" ? null : "running";
  if (task.phase === "stopping") return null;
  const hasChanged = attempt.state === "assigned" || reportedDetail(task) !== attempt.detail;
  return hasChanged ? "starting" : null;
}

function stopReason(input: ReconcileInput, wanted: WantedAttempt): StopReason | null {
  if (wanted.isCancelling) return "cancelled";
  const isPastDeadline = input.drain !== null && input.now >= input.drain.deadlineAt;
  return isPastDeadline && !wanted.outlastsDrain ? "drain" : null;
}

/** Handles a task whose attempt is finished or unknown. Killing it requires an up-to-date state. */
function notLive(
  input: ReconcileInput,
  wanted: WantedAttempt | undefined,
  task: TaskStatus,
): readonly Action[] {
  const { attemptId } = task;
  // The host declined it while this state lagged. If it were forgotten, it could still start.
  if (wanted === undefined && task.fence > input.appliedIndex) return [];
  const isExited = task.phase === "exited";
  if (wanted?.phase === "awaited" && task.end !== null && !ABANDONED_ENDS.has(task.end)) {
    return [report(taskReport(input.nodeId, wanted.attempt, task))];
  }
  if (isExited && wanted !== undefined) return [{ kind: "settle", attemptId }];
  if (!input.mayAct) return [];
  if (isExited) return [{ kind: "remove", attemptId }];
  if (task.phase === "stopping") return [];
  const graceMillis = wanted?.graceMillis ?? UNKNOWN_GRACE_MILLIS;
  return [{ kind: "stop", attemptId, reason: "unknown", graceMillis }];
}

const report = (attemptReport: AttemptReport): Action => ({
  kind: "report",
  report: attemptReport,
});
