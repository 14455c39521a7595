import { formatBytes } from "../../lib/format-bytes.ts";
import { type NlError, nlError } from "../error-code.ts";

/** Of one divided upload. */
export const ARCHIVES_MAX = 512;

export const uploadTooLarge = (totalBytes: number, limitBytes: number): NlError =>
  nlError(
    "invalid_argument",
    `an upload of ${formatBytes(totalBytes)} exceeds the limit of ${formatBytes(limitBytes)} (upload-limit)`,
    "add files that the job does not need to a .gitignore, or raise upload-limit on the servers",
  );
