import { err } from "../lib/result.ts";
import type { TaskUsageReader } from "../model/usage/local-usage.ts";
import type { ArtifactReader } from "../platform/artifact-reader.ts";
import type { InputWriter } from "../platform/input-writer.ts";
import type { OutputReader } from "../platform/output-reader.ts";
import type { TaskExec } from "../platform/task-exec.ts";
import type { TaskSignaller } from "../platform/task-signaller.ts";

/** All operations on a machine's tasks, other than starting and stopping them. */
export type Reaching = OutputReader &
  ArtifactReader &
  InputWriter &
  TaskSignaller &
  TaskExec &
  TaskUsageReader;

const REFUSED = err({ kind: "refused", detail: "this node does not run jobs" } as const);

/** For a server-only node, which has at most copies of output. */
export const NULL_TASK_HOST: Reaching = {
  read: nothingRanHere,
  readArtifacts: nothingRanHere,
  readFinishedOutput: nothingRanHere,
  packArtifacts: () => Promise.reject(new Error("this node does not run jobs")),
  countArtifacts: async () => null,
  writeInput: async () => err("this node does not run jobs"),
  signalTask: async () => REFUSED,
  readUsage: async () => [],
  exchange: async () => REFUSED,
};

function nothingRanHere(): never {
  throw new Error("the node does not run jobs");
}
