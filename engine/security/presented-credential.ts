import { X509Certificate } from "node:crypto";
import type { UnixMillis } from "../model/ids.ts";
import type { Role } from "./identity.ts";

/** The credential that a user presented. */
export type PresentedCredential = {
  readonly kind: "certificate" | "token" | "session" | "login";
  /** The serial number or token ID. A session has the ID of the certificate that opened it. */
  readonly id: string;
  /** The role in the credential. The user's record may specify another. */
  readonly role: Role;
  readonly expiresAt: UnixMillis;
  /**
   * A second ID whose revocation invalidates it: `session/ID` for a session, and for a token the
   * login that created it.
   */
  readonly endsWith?: string;
  /** An OpenID Connect token that no required claim vouches for: its user must have a record. */
  readonly needsRecord?: boolean;
};

/** The ID under which it is revoked. A session is revoked with the certificate that opened it. */
export const credentialOf = ({ kind, id }: Pick<PresentedCredential, "kind" | "id">): string =>
  `${kind === "session" ? "certificate" : kind}/${id}`;

type Dates = Pick<PresentedCredential, "id" | "expiresAt">;

/**
 * Keyed by a connection's certificate buffer, so it is parsed once per connection, not per call.
 */
const read = new WeakMap<Uint8Array, Dates>();

/** The credential of a DER certificate that TLS has verified. */
export function presentedCertificate(der: Uint8Array, role: Role): PresentedCredential {
  let dates = read.get(der);
  if (dates === undefined) {
    dates = datesOf(new X509Certificate(der));
    read.set(der, dates);
  }
  return { kind: "certificate", role, ...dates };
}

export const datesOf = ({ serialNumber, validToDate }: X509Certificate): Dates => ({
  id: serialNumber.toLowerCase(),
  expiresAt: validToDate.getTime() as UnixMillis,
});

const KINDS: readonly PresentedCredential["kind"][] = ["certificate", "token", "session", "login"];

/** The form of a credential in a forwarded call. The role is sent with the principal. */
export const formatPresented = ({ kind, id }: PresentedCredential): string => `${kind}/${id}`;

/** The inverse of `formatPresented`. Returns null for invalid text. */
export function parsePresented(
  text: string,
  role: Role,
  expiresAt: UnixMillis,
): PresentedCredential | null {
  const [, kind, id = ""] = /^([a-z]+)\/([\w-]{1,64})$/.exec(text) ?? [];
  const known = KINDS.find((one) => one === kind);
  return known === undefined ? null : { kind: known, id, role, expiresAt };
}
