import type { NlError } from "../../engine/model/error-code.ts";

/** For a command that reads many jobs: an unreachable node gives the same error for each of them. */
export const withJobId = (error: NlError, id: string): NlError =>
  error.message.includes(id) ? error : { ...error, message: `job ${id}: ${error.message}` };
