import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";

type RevokeJoinToken = { readonly kind: "revoke-join-token"; readonly tokenId: string };

export const REVOKE_JOIN_TOKEN: LogCommand<RevokeJoinToken, "revokeJoinToken"> = {
  kind: "revoke-join-token",
  level: 1,
  describe: ({ tokenId }) => `revoke join token ${tokenId}`,
  apply: applyRevokeJoinToken,
};

/** Prevents further joins with the token. Nodes that already joined are not affected. */
function applyRevokeJoinToken(applying: Applying, command: RevokeJoinToken): Outcome {
  const token = applying.state.joinTokens.get(command.tokenId);
  if (token === undefined) {
    return applying.reject({ kind: "bad-token", why: "unknown" });
  }
  if (token.revoked) return applying.done(true);
  applying.putJoinToken({ ...token, revoked: true });
  return applying.done();
}
