import type { SlurmJob } from "../../engine/client/client.ts";
import { UsageError } from "../cli/usage-error.ts";

/** The states that nl reports, with their codes. */
export const STATE_CODES = {
  PENDING: "PD",
  RUNNING: "R",
  COMPLETING: "CG",
  COMPLETED: "CD",
  CANCELLED: "CA",
  FAILED: "F",
  TIMEOUT: "TO",
  NODE_FAIL: "NF",
  OUT_OF_MEMORY: "OOM",
} as const;

export type SlurmState = keyof typeof STATE_CODES;

export const UNFINISHED: readonly SlurmState[] = ["PENDING", "RUNNING", "COMPLETING"];

/** Valid in a filter, although no job has them. */
const OTHER_STATES =
  `BOOT_FAIL BF CONFIGURING CF DEADLINE DL PREEMPTED PR REQUEUED RQ REQUEUE_FED RF
REQUEUE_HOLD RH RESIZING RS RESV_DEL_HOLD RD REVOKED RV SIGNALING SI SPECIAL_EXIT SE STAGE_OUT SO
STOPPED ST SUSPENDED S`.split(/\s/);

const BY_FAILURE: Readonly<Record<string, SlurmState>> = {
  timeout: "TIMEOUT",
  "oom-killed": "OUT_OF_MEMORY",
  "node-lost": "NODE_FAIL",
  "lost-too-often": "NODE_FAIL",
  interrupted: "NODE_FAIL",
  "agent-fault": "NODE_FAIL",
  dependency: "CANCELLED",
};

export function slurmState({ state, reason }: SlurmJob): SlurmState {
  if (state === "completed") return "COMPLETED";
  if (state === "cancelled") return "CANCELLED";
  if (state === "failed") return BY_FAILURE[reason] ?? "FAILED";
  if (reason === "cancelling") return "COMPLETING";
  return state === "running" ? "RUNNING" : "PENDING";
}

/** Reads names, codes and `all`, in any case. */
export function parseStates(words: readonly string[]): readonly SlurmState[] {
  const states = Object.keys(STATE_CODES) as SlurmState[];
  return words.flatMap((written) => {
    const word = written.toUpperCase();
    const found = states.filter((state) => ["ALL", state, STATE_CODES[state]].includes(word));
    if (found.length > 0 || OTHER_STATES.includes(word)) return found;
    throw new UsageError(`"${written}" is not a job state`, `use all, or ${states.join(", ")}`);
  });
}
