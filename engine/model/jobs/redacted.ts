/** The placeholder for a value that only its owner may see. */
export const REDACTED = "(hidden)";

/** Ends the hints that quote a job's output or files, which nodes up to 1.4.0 have stored. */
export const OUTSIDE_SANDBOX = "outside the sandbox: use --here, or mount it with --volume";

/** The detail of a job or an attempt, for a user who may not read its output. The hint comes first. */
export function redactDetail(detail: string): string {
  const end = detail.lastIndexOf(OUTSIDE_SANDBOX);
  return end < 0 ? detail : `a link or an interpreter is ${detail.slice(end)}`;
}

/** Whether the server has hidden a part of this definition from the caller. */
export const hasHiddenValue = (value: unknown): boolean =>
  typeof value === "object" && value !== null
    ? Object.values(value).some(hasHiddenValue)
    : value === REDACTED || String(value).endsWith(`/${REDACTED}`);
