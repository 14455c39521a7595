import { X509Certificate } from "node:crypto";
import { err, ok } from "../../lib/result.ts";
import { failWith } from "../../model/error-code.ts";
import { TOKEN_CERTIFICATE_LEVEL } from "../../model/feature-level.ts";
import { datesOf } from "../../security/presented-credential.ts";
import { withView } from "../operations/handler.ts";
import { serverAddresses } from "./credentials.ts";
import { needsLevel } from "./errors.ts";

/**
 * Gives the holder of an API token a way through the gRPC port, which requires a certificate.
 *
 * The certificate is no credential of its own: it names the token, and every call with it counts as
 * a call with that token. So it has no record, and `nl token revoke` ends it too. A server of an
 * earlier level would take it for an ordinary certificate, which has more rights.
 */
export const certifyToken = withView<"certifyToken">(async ({ context, caller, view, request }) => {
  const { principal, credential } = caller;
  if (principal.kind !== "user" || credential?.kind !== "token")
    return failWith(
      "wrong_state",
      "this call requires an API token",
      "create one: nl token create",
    );
  const tooOld = needsLevel(view, "NL_TOKEN", { level: TOKEN_CERTIFICATE_LEVEL });
  if (tooOld !== null) return err(tooOld);
  const { role, maxRole, expiresAt } = credential;
  const grant = { user: { ...principal, role }, maxRole, expiresAt, token: credential };
  const certified = await context.access.certify(grant, request.requestPem);
  if (!certified.ok) return certified;
  return ok({
    certificatePem: certified.value,
    caPem: context.certificates.caPem,
    serial: datesOf(new X509Certificate(certified.value)).id,
    expiresAt,
    user: principal.name,
    role: principal.role,
    addresses: serverAddresses(view),
  });
});
