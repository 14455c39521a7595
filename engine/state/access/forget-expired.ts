import type { Applying } from "../applying.ts";
import { CREDENTIAL } from "./credential.ts";

/** Deletes the records of expired tokens and certificates, which are rejected anyway. */
export function forgetExpired(applying: Applying): void {
  const { state, at } = applying;
  // Without a copy: a restart repeats this for every credential in the log.
  for (const { id, expiresAt } of state.records(CREDENTIAL).values()) {
    if (expiresAt <= at) applying.remove(CREDENTIAL, id);
  }
}
