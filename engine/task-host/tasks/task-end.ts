import { unreachable } from "../../lib/assert.ts";
import { enforcedLimit } from "../../model/here.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { type MeasuredUse, measuredUseOf, NOT_MEASURED } from "../../model/usage/measured-use.ts";
import type { StopReason, TaskStatus } from "../../platform/task-host.ts";
import type { StartFailure, TaskExit } from "../drivers/task-driver.ts";

type End = NonNullable<TaskStatus["end"]>;

/** Why nl ended a task, decided before its first signal. */
export type Ending = { readonly end: End; readonly detail: string };

/** The outcome of an attempt, as reported to the cluster. */
export type Outcome = Pick<TaskStatus, "exitCode" | "signal" | "detail"> &
  MeasuredUse & {
    readonly end: End;
  };

export function endingOf(reason: StopReason): Ending {
  switch (reason) {
    case "cancelled":
      return { end: "cancelled", detail: "" };
    case "drain":
      return { end: "drained", detail: "the node is being drained" };
    case "shutdown":
      return { end: "drained", detail: "the node was shut down" };
    case "lease":
      return { end: "lease-lost", detail: "the node lost contact with the cluster" };
    case "unknown":
      return { end: "cancelled", detail: "the cluster no longer knows this attempt" };
    default:
      return unreachable(reason);
  }
}

/** The earlier event decides: a task that exited before nl's signal exited by itself. */
export function taskOutcome(exit: TaskExit, ending: Ending | null, spec: JobSpec): Outcome {
  const { exitCode, signal, peakMemoryBytes } = exit;
  const facts = { exitCode, signal, ...measuredUseOf(exit) };
  if (ending !== null) return { ...facts, ...ending };
  if (exit.lostDetail !== "") {
    return { ...facts, exitCode: null, signal: "", end: "agent-fault", detail: exit.lostDetail };
  }
  // Without a limit, it was the machine that ran out of memory.
  const hasLimit = Number.isFinite(enforcedLimit(spec, "memoryBytes", spec.resources.memoryBytes));
  if (exit.oomKilled && hasLimit) {
    const limit = mebibytes(spec.resources.memoryBytes);
    const peak = peakMemoryBytes > 0 ? ` (peak ${mebibytes(peakMemoryBytes)})` : "";
    // A program that survives the end of one of its children has not been killed.
    if (exitCode === 0) {
      const detail = `a child process was killed: it exceeded the memory limit of ${limit}${peak}`;
      return { ...facts, end: "exited", detail };
    }
    return {
      ...facts,
      end: "oom-killed",
      detail: `it exceeded its memory limit of ${limit}${peak}`,
    };
  }
  return { ...facts, end: signal === "" ? "exited" : "signalled", detail: "" };
}

export function outcomeOfFailure(failure: StartFailure, ending: Ending | null): Outcome {
  if (ending !== null) return { ...NOTHING_RAN, ...ending };
  const end = failure.kind === "aborted" ? "agent-fault" : failure.kind;
  return { ...NOTHING_RAN, end, detail: failure.detail };
}

const mebibytes = (bytes: number): string => `${Math.round(bytes / 1024 / 1024)} MiB`;

export const HOST_DIED: Outcome = {
  exitCode: null,
  signal: "",
  ...NOT_MEASURED,
  end: "agent-fault",
  detail: "the task was terminated because the task host died",
};

const NOTHING_RAN = { exitCode: null, signal: "", ...NOT_MEASURED } as const;
