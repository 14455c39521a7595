import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { LogTail, NodeFindings } from "../model/node/diagnosis.ts";

/** What a node reports about itself to an administrator. */
export interface NodeDiagnosis {
  readLog(lines: number): Promise<Result<LogTail, NlError>>;
  /** Runs the checks of `nl doctor`. */
  check(): Promise<Result<NodeFindings, NlError>>;
}
