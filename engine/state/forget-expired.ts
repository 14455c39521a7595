import { CREDENTIAL } from "./access/credential.ts";
import type { Applying } from "./applying.ts";

/** Tokens and certificates that open nothing any more by themselves need no memory. */
export function forgetExpired(applying: Applying): void {
  const records = [...applying.state.records(CREDENTIAL).values()];
  for (const { id, expiresAt } of records) {
    if (expiresAt <= applying.at) applying.remove(CREDENTIAL, id);
  }
}
