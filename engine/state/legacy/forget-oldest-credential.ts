import type { CredentialRecord } from "../access/credential.ts";
import { CREDENTIAL } from "../access/credential.ts";
import type { Applying } from "../applying.ts";

/** Below `ACCESS_LEVEL`, a user with this many records loses the oldest valid one to a new one. */
export const EVICTED_FROM = 500;

/** The evicted credential stays valid and can still be revoked; it is only no longer listed. */
export function forgetOldest(applying: Applying, user: string): void {
  const isOfUser = (one: CredentialRecord): boolean => one.user === user;
  const listed = [...applying.state.records(CREDENTIAL).values()].filter(isOfUser);
  if (listed.length < EVICTED_FROM) return;
  const oldest = listed.find(({ revoked }) => !revoked);
  if (oldest !== undefined) applying.remove(CREDENTIAL, oldest.id);
}
