import type { Applying } from "../applying.ts";
import { CREDENTIAL } from "./credential.ts";

/** Deletes the records of expired tokens and certificates, which are rejected anyway. */
export function forgetExpired(applying: Applying): void {
  const records = [...applying.state.records(CREDENTIAL).values()];
  for (const { id, expiresAt } of records) {
    if (expiresAt <= applying.at) applying.remove(CREDENTIAL, id);
  }
}
