import { type NlError, nlError } from "../model/error-code.ts";

const CODES: readonly unknown[] = ["CERT_NOT_YET_VALID", "CERT_HAS_EXPIRED"];

/**
 * Reports a certificate outside its validity period as clock skew, the likely cause. Null for other
 * errors.
 */
export function outOfTime(address: string, cause: NodeJS.ErrnoException): NlError | null {
  if (!CODES.includes(cause.code)) return null;
  const now = new Date().toISOString();
  return nlError(
    "refused",
    `the certificate of ${address} is not valid at ${now}, the current time on this machine`,
    "correct the clock of this machine or of the node, then try again",
  );
}
