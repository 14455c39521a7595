import type { OperationName } from "../operations.ts";

/**
 * All that `team` on a schedule allows the team's members, on that schedule and its runs
 * (ADR-0110). Every member may `read`. To `run`, a member's own role must allow submitting.
 */
export const SHARED_OPERATIONS: ReadonlyMap<string, "read" | "run"> = new Map<
  OperationName,
  "read" | "run"
>([
  ["Jobs.ReadOutput", "read"],
  ["Jobs.ReadArtifacts", "read"],
  ["Jobs.CancelJob", "run"],
  ["Jobs.RerunJob", "run"],
  ["Flows.RerunFlow", "run"],
  ["Schedules.RunSchedule", "run"],
  ["Schedules.PauseSchedule", "run"],
  ["Schedules.SetScheduleTimes", "run"],
  ["Schedules.BackfillSchedule", "run"],
  ["Schedules.CancelBackfill", "run"],
  ["Schedules.CancelWaitingRun", "run"],
]);

/** Whether a member with this role may use the operation on a shared schedule. */
export function isSharedOperation(operation: string, role: string): boolean {
  const kind = SHARED_OPERATIONS.get(operation);
  return kind === "read" || (kind === "run" && role !== "viewer");
}
