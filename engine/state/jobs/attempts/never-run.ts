import type { JobRun } from "../../cluster-state.ts";

/** Of a job that no node had yet. */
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
