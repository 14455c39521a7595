import type { JobRun } from "../../cluster-state.ts";

/** The run fields of a job that was never assigned. */
export const NEVER_RUN: JobRun = {
  attempt: 0,
  nodeId: null,
  startedAt: null,
  finishedAt: null,
  exitCode: null,
  signal: "",
  failures: 0,
  losses: 0,
  notBefore: null,
  cause: "first",
  cancelRequestedAt: null,
  detail: "",
};
