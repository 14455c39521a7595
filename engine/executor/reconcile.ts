import type { AttemptId, Index, NodeId, UnixMillis } from "../model/ids.ts";
import { type AttemptEnd, neverStarted } from "../model/run-facts.ts";
import type { Declined, StopReason, TaskStatus } from "../platform/task-host.ts";
import type { Attempt, DrainIntent } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";
import { endedReport, phaseReport, reportedDetail, taskReport } from "./report.ts";

/** An attempt of this node as the replicated state shows it. */
export type WantedAttempt = {
  readonly attempt: Attempt;
  /**
   * `live`: not over. `awaited`: called lost, but a finished result would still count, because its
   * job was not given another attempt yet. `over`: nothing more is wanted of it.
   */
  readonly standing: "live" | "awaited" | "over";
  readonly isCancelling: boolean;
  readonly graceMillis: number;
};

export type ReconcileInput = {
  readonly nodeId: NodeId;
  /** Every live attempt of this node, and what is known of the attempt of every task. */
  readonly attempts: ReadonlyMap<AttemptId, WantedAttempt>;
  /** What the task host holds, without the tasks that are settled. */
  readonly tasks: ReadonlyMap<AttemptId, TaskStatus>;
  /** Told to start, but not in `tasks` yet. */
  readonly starting: Pick<ReadonlySet<AttemptId>, "has">;
  /** What the task host has refused for longer than a start may take, and why. */
  readonly givenUp: ReadonlyMap<AttemptId, string>;
  /** The task host is connected and has told every task. Without it no conclusion is drawn. */
  readonly isListed: boolean;
  /** The lease holds, and the commit index that came with it is applied here. */
  readonly mayAct: boolean;
  readonly drain: DrainIntent | null;
  readonly now: UnixMillis;
  /** Of the replicated state: an attempt of a later entry is not known yet. */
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
  /** Finished, and the result is committed: only its output is still of use. */
  | { readonly kind: "settle"; readonly attemptId: AttemptId }
  /** Finished, and the cluster does not know it any more. */
  | { readonly kind: "remove"; readonly attemptId: AttemptId };

/** Ends that are no result: the loss that was recorded already says as much. */
const GAVE_UP: ReadonlySet<AttemptEnd> = new Set([
  "cancelled",
  "lease-lost",
  "drained",
  "agent-fault",
]);

const CANCELLED_EARLY = { end: "cancelled", detail: "cancelled before it started" } as const;

/** Grace of a task that nobody wants and whose spec is not known any more. */
const UNKNOWN_GRACE_MILLIS = 10_000;

/**
 * Compares what this machine should run with what it runs. Total and repeatable:
 * the same actions come back until the world shows their effect; the caller paces them.
 */
export function reconcile(input: ReconcileInput): readonly Action[] {
  if (!input.isListed) return [];
  const actions: Action[] = [];
  for (const wanted of input.attempts.values()) {
    if (wanted.standing !== "live") continue;
    const task = input.tasks.get(wanted.attempt.id);
    if (task === undefined) actions.push(...withoutTask(input, wanted));
    else actions.push(...withTask(input, wanted, task));
  }
  for (const task of input.tasks.values()) {
    const wanted = input.attempts.get(task.attemptId);
    if (wanted?.standing !== "live") actions.push(...notLive(input, wanted, task));
  }
  return actions;
}

/**
 * A report may arrive at any later time, so it must stay true. That an attempt never starts is
 * therefore not reported from here: the task host records it first, and then rejects a later start.
 */
function withoutTask(input: ReconcileInput, wanted: WantedAttempt): readonly Action[] {
  const { attempt } = wanted;
  // It may be there already, so nothing is concluded; to say it again is harmless.
  if (input.starting.has(attempt.id)) return input.mayAct ? [{ kind: "start", attempt }] : [];
  const rejection = input.givenUp.get(attempt.id);
  if (rejection !== undefined) return [report(givenUpReport(input.nodeId, wanted, rejection))];
  if (attempt.state !== "assigned" || wanted.isCancelling || input.drain !== null) {
    return [{ kind: "decline", attempt }];
  }
  return input.mayAct ? [{ kind: "start", attempt }] : [];
}

/** The task host can record nothing, so the log must rule out a later start instead. */
function givenUpReport(nodeId: NodeId, wanted: WantedAttempt, detail: string): AttemptReport {
  const { attempt } = wanted;
  if (attempt.state !== "assigned") {
    return endedReport(nodeId, attempt, { end: "agent-fault", detail });
  }
  if (wanted.isCancelling) return endedReport(nodeId, attempt, CANCELLED_EARLY);
  // What is committed as starting is never started anew, not even by the next life of this agent:
  // only then may it end here, and run elsewhere.
  return phaseReport(nodeId, attempt, "starting");
}

function exitReport(input: ReconcileInput, wanted: WantedAttempt, task: TaskStatus): AttemptReport {
  const { nodeId, drain } = input;
  const { attempt } = wanted;
  if (attempt.state === "assigned" && neverStarted(task)) {
    if (wanted.isCancelling) return endedReport(nodeId, attempt, CANCELLED_EARLY);
    // The log accepts `declined` only during a drain; unlike an exit, it is free at every feature level.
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

/** What the log does not show yet; null = nothing new. */
function reportablePhase(attempt: Attempt, task: TaskStatus): "starting" | "running" | null {
  if (task.phase === "running") return attempt.state === "running" ? null : "running";
  if (task.phase === "stopping") return null;
  const isNews = attempt.state === "assigned" || reportedDetail(task) !== attempt.detail;
  return isNews ? "starting" : null;
}

function stopReason(input: ReconcileInput, wanted: WantedAttempt): StopReason | null {
  if (wanted.isCancelling) return "cancelled";
  if (input.drain !== null && input.now >= input.drain.deadlineAt) return "drain";
  return null;
}

/** A task whose attempt is over, or unknown: killed only by a node that knows what it does. */
function notLive(
  input: ReconcileInput,
  wanted: WantedAttempt | undefined,
  task: TaskStatus,
): readonly Action[] {
  const { attemptId } = task;
  // Declined by the task host while this state stood still: forgotten, it would begin after all.
  if (wanted === undefined && task.fence > input.appliedIndex) return [];
  const isExited = task.phase === "exited";
  if (wanted?.standing === "awaited" && task.end !== null && !GAVE_UP.has(task.end)) {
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
