import { randomBytes, X509Certificate } from "node:crypto";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { LEAF_MILLIS } from "../../security/certificates/certificates.ts";
import { credentialOf, datesOf } from "../../security/presented-credential.ts";
import type { User } from "../../security/tokens/tokens.ts";
import { CREDENTIAL } from "../../state/access/credential.ts";
import { teamsWith } from "../../state/access/team.ts";
import { USER } from "../../state/access/user.ts";
import { withView } from "../operations/handler.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { serverAddresses } from "./credentials.ts";
import { recordCredential } from "./record-credential.ts";

const SESSION_MILLIS = 90 * 24 * 3_600_000;
const SERIAL_BYTES = 16;

type Issued = {
  readonly serial: string;
  readonly expiresAt: UnixMillis;
  readonly certificatePem: string;
  readonly sessionToken: string;
};

export const INVITE_AGAIN = "ask an administrator for a new link: nl user invite NAME";

const USED = nlError(
  "expired",
  "this invitation has already been used, or was revoked",
  INVITE_AGAIN,
);

/**
 * Runs on the leader. The credential is signed first, so that a bad request costs no invitation. It
 * is handed out only by the one call whose entry revokes the invitation.
 */
export const redeemInvitation = withView<"redeemInvitation">(
  async ({ context, caller, view, request }) => {
    const verified = await context.access.verify(request.token, "invitation");
    if (!verified.ok) return verified;
    const { user, credential } = verified.value;
    const credentialId = credentialOf(credential);
    const record = view.records(USER).get(user.name);
    if (view.records(CREDENTIAL).get(credentialId)?.revoked !== false) return err(USED);
    if (record?.disabled) {
      return failWith("refused", `user ${user.name} is disabled`, "ask an administrator");
    }
    const issued = await issue(context, user, request.requestPem);
    if (!issued.ok) return issued;
    const invited = { ...caller, principal: user };
    const spent = await proposeOne(context, invited, {
      body: { kind: "revoke-credential", credentialId, expiresAt: credential.expiresAt },
      subject: "accepting the invitation",
    });
    if (!spent.ok) return spent;
    if (spent.value.existed) return err(USED);
    const { sessionToken, ...certificate } = issued.value;
    const listed = await recordCredential(context, invited, {
      kind: "add-credential",
      credentialId: credentialOf({ kind: "certificate", id: certificate.serial }),
      user: user.name,
      role: user.role,
      note: sessionToken === "" ? "invited" : "invited, browser session",
      expiresAt: certificate.expiresAt,
    });
    if (!listed.ok) return err({ ...listed.error, hint: INVITE_AGAIN });
    const login = {
      ...certificate,
      caPem: context.certificates.caPem,
      user: user.name,
      role: record?.role || user.role,
      addresses: serverAddresses(view),
    };
    return ok({
      login,
      sessionToken,
      teams: teamsWith(view, user.name)
        .map(({ id }) => id)
        .sort(),
    });
  },
);

/** A session is revoked with the certificate that opened it, so it gets a serial number of its own. */
async function issue(
  { access, platform }: ApiContext,
  user: User,
  requestPem: string,
): Promise<Result<Issued, NlError>> {
  const now = platform.clock.now();
  if (requestPem === "") {
    const serial = randomBytes(SERIAL_BYTES).toString("hex");
    const session = await access.issueSession({
      user,
      serial,
      until: (now + SESSION_MILLIS) as UnixMillis,
    });
    if (!session.ok) return session;
    const { token: sessionToken, expiresAt } = session.value;
    return ok({ serial, expiresAt, certificatePem: "", sessionToken });
  }
  const certified = await access.certify(
    { user, expiresAt: (now + LEAF_MILLIS) as UnixMillis },
    requestPem,
  );
  if (!certified.ok) return certified;
  const { id: serial, expiresAt } = datesOf(new X509Certificate(certified.value));
  return ok({ serial, expiresAt, certificatePem: certified.value, sessionToken: "" });
}
