import { failWith } from "../model/error-code.ts";
import type { NodeDiagnosis } from "../platform/node-diagnosis.ts";
import { readLogTail } from "./node-log.ts";

export type DiagnosisParts = {
  readonly directory: string;
  /** Absent in a node that runs inside another program. */
  readonly runDoctor?: NodeDiagnosis["check"];
};

/** Concurrent callers share one run of the checks. */
export function createDiagnosis({ directory, runDoctor }: DiagnosisParts): NodeDiagnosis {
  let running: ReturnType<NodeDiagnosis["check"]> | null = null;
  return {
    readLog: (lines) => readLogTail(directory, lines),
    async check() {
      if (runDoctor === undefined) return failWith("not_served", "this node cannot run nl doctor");
      running ??= runDoctor().finally(() => {
        running = null;
      });
      return running;
    },
  };
}
