import { formatBytes } from "../../lib/text/format-bytes.ts";
import { type NlError, nlError } from "../error-code.ts";

/** Of one divided upload. */
export const ARCHIVES_MAX = 512;

export const uploadTooLarge = (totalBytes: number, limitBytes: number): NlError =>
  nlError(
    "invalid_argument",
    `an upload of ${formatBytes(totalBytes)} exceeds the limit of ${formatBytes(limitBytes)} (upload-limit)`,
    "add files that the job does not need to a .gitignore, or raise upload-limit on the servers",
  );

/** Decompression stops at the limit, so the whole size is not known. */
export const unpacksTooLarge = (limitBytes: number): NlError =>
  nlError(
    "invalid_argument",
    `the upload unpacks to more than the limit of ${formatBytes(limitBytes)} (upload-limit)`,
    "leave out files that the job does not need, or raise upload-limit on the servers",
  );
