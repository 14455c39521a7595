import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { isValid } from "../../model/users/credential-validity.ts";
import { isInvitation } from "../../model/users/invitation.ts";
import { CREDENTIAL, type CredentialRecord } from "../../state/access/credential.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { validityOf } from "./validity.ts";

/** Revokes the open invitations that `matches` selects, and returns them. */
export async function revokeInvitations(
  context: ApiContext,
  caller: Caller,
  matches: (invitation: CredentialRecord) => boolean,
): Promise<Result<readonly CredentialRecord[], NlError>> {
  const validity = validityOf(context);
  const open = [...context.replica.view.records(CREDENTIAL).values()].filter(
    (one) => isInvitation(one) && isValid(one, validity) && matches(one),
  );
  for (const { id: credentialId, expiresAt } of open) {
    const body = { kind: "revoke-credential", credentialId, expiresAt } as const;
    const revoked = await proposeOne(context, caller, { body, subject: "revoking an invitation" });
    if (!revoked.ok) return revoked;
  }
  return ok(open);
}
