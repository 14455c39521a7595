import { isJson } from "../../lib/text/try-parse-json.ts";
import type { ResultFormat } from "../job-spec.ts";

/** Each value is in the log and in the memory of every server. */
export const CARRIED_BYTES_MAX = 4 * 1024;

export const TOO_LARGE_TO_CARRY = `exceeds ${CARRIED_BYTES_MAX / 1024} KiB`;

/**
 * Why a schedule cannot carry this value of `NL_PREVIOUS_RESULT`, or null. An empty one would make
 * the next run start from the beginning.
 */
export function carriedProblem(value: string, format: ResultFormat): string | null {
  if (value.trim() === "") return "is empty";
  if (Buffer.byteLength(value) > CARRIED_BYTES_MAX) return TOO_LARGE_TO_CARRY;
  if (value.includes("\0") || !value.isWellFormed()) return "has a NUL byte or invalid Unicode";
  return format === "text" || isJson(value) ? null : "is not valid JSON";
}

/** What `max()` of no rows gives, in JSON or as the text of `jq -r`. */
export const isNullCursor = (value: string): boolean => ["null", '""'].includes(value.trim());
