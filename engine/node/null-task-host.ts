import { err } from "../lib/result.ts";
import type { TaskAccess } from "../platform/task-access.ts";

const REJECTED = err({ kind: "refused", detail: "this node does not run jobs" } as const);

/** For a server-only node, which has at most copies of output. */
export const NULL_TASK_HOST: TaskAccess = {
  read: nothingRanHere,
  readArtifacts: nothingRanHere,
  readFinishedOutput: nothingRanHere,
  packArtifacts: () => Promise.reject(new Error("this node does not run jobs")),
  artifactSizes: async () => null,
  writeInput: async () => err("this node does not run jobs"),
  signalTask: async () => REJECTED,
  readUsage: async () => [],
  exchange: async () => REJECTED,
};

function nothingRanHere(): never {
  throw new Error("the node does not run jobs");
}
