import http from "node:http";
import { type NlError, nlError } from "../../model/error-code.ts";

const URL_BYTES_MAX = 64 * 1024;
/** Above this, the HTTP parser responds with a bare 431. */
const HEADER_BYTES_MAX = 1024 * 1024;

/** Lets a long URL reach `rejectLongUrl`. Bun has one limit for all servers of a process. */
export function raiseHeaderLimit(): void {
  Object.assign(http, { maxHeaderSize: HEADER_BYTES_MAX });
}

export function rejectLongUrl({ url }: Request): NlError | null {
  if (url.length <= URL_BYTES_MAX) return null;
  return nlError(
    "too_large",
    `the URL with its query is too long: ${url.length} bytes (limit: ${URL_BYTES_MAX})`,
    "send parameter values in the body: nl help rest-api",
  );
}
