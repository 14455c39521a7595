import type { JobId } from "../../model/ids.ts";
import type { StateStore } from "../store/state-store.ts";
import { runningStep } from "./advance-flow.ts";

/** Null unless the job is a `finally` step of a running flow. */
export function finallyStatus(state: StateStore, jobId: JobId): "waiting" | "released" | null {
  const job = state.jobs.get(jobId);
  const step = job && runningStep(state, job)?.step;
  if (!step?.isFinally) return null;
  return step.status === "waiting" ? "waiting" : "released";
}
