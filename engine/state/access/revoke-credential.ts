import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { forgetExpired } from "../forget-expired.ts";
import { credentialsMax } from "./add-credential.ts";
import { CREDENTIAL } from "./credential.ts";

type RevokeCredential = Extract<CommandBody, { kind: "revoke-credential" }>;

/** Above what may be listed: what was given out never takes the room of what must be refused. */
const REVOKED_EXTRA = 1_000;

/** It is remembered as worthless until it would have expired, also when it was never listed. */
export function applyRevokeCredential(applying: Applying, command: RevokeCredential): Outcome {
  const { state, at: createdAt, principal } = applying;
  const { credentialId: id, expiresAt } = command;
  const known = state.records(CREDENTIAL).get(id);
  if (known?.revoked === true) return applying.done(true);
  forgetExpired(applying);
  const limit = credentialsMax(state.featureLevel) + REVOKED_EXTRA;
  if (known === undefined && state.records(CREDENTIAL).size >= limit) {
    return { kind: "refused", rejection: { kind: "too-many-credentials", limit } };
  }
  const unlisted = { id, user: "", role: "", note: "", createdAt, expiresAt } as const;
  applying.put(CREDENTIAL, { ...(known ?? unlisted), revoked: true, principal });
  return applying.done();
}
