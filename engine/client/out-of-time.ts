import { type NlError, nlError } from "../model/error-code.ts";

const CODES: readonly unknown[] = ["CERT_NOT_YET_VALID", "CERT_HAS_EXPIRED"];

/** One of two clocks is wrong, as nobody's certificate ends so soon; null: it was something else. */
export function outOfTime(address: string, cause: NodeJS.ErrnoException): NlError | null {
  if (!CODES.includes(cause.code)) return null;
  const now = new Date().toISOString();
  return nlError(
    "refused",
    `the certificate of ${address} is not valid at ${now}, which this machine takes for the time`,
    "set the clock of the machine that is wrong, then try again",
  );
}
