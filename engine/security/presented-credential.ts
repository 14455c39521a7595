import { X509Certificate } from "node:crypto";
import type { UnixMillis } from "../model/ids.ts";
import { isRole, type Role } from "./identity.ts";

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
  /** The highest role of the issuer that it comes from. Not even the user's record exceeds it. */
  readonly maxRole?: Role | undefined;
  /** An OpenID Connect token that no required claim or group vouches for: its user must have a record. */
  readonly needsRecord?: boolean;
};

/** The ID under which it is revoked. A session is revoked with the certificate that opened it. */
export const credentialOf = ({ kind, id }: Pick<PresentedCredential, "kind" | "id">): string =>
  `${kind === "session" ? "certificate" : kind}/${id}`;

export type NamedToken = Pick<PresentedCredential, "id" | "endsWith">;

type Dates = Pick<PresentedCredential, "id" | "expiresAt">;

/**
 * Keyed by a connection's certificate buffer, so it is parsed once per connection, not per call.
 */
const read = new WeakMap<Uint8Array, Omit<PresentedCredential, "role">>();

/** The credential of a DER certificate that TLS has verified. */
export function presentedCertificate(der: Uint8Array, role: Role): PresentedCredential {
  const fields = read.getOrInsertComputed(der, () => {
    const certificate = new X509Certificate(der);
    const maxRole = /^title=max-role:(.*)$/m.exec(certificate.subject)?.[1];
    const own = { ...datesOf(certificate), maxRole: parseMaxRole(maxRole) };
    const [, id, endsWith] = /^title=token:([^:\n]*):?(.*)$/m.exec(certificate.subject) ?? [];
    if (id === undefined) return { kind: "certificate", ...own };
    return { kind: "token", ...own, id, ...(endsWith && { endsWith }) };
  });
  return { role, ...fields };
}

const OID_TITLE = "2.5.4.12";

/** The part of a certificate's subject that holds `maxRole`. */
export const maxRoleAttribute = (maxRole: Role | undefined): Record<string, string[]>[] =>
  maxRole === undefined ? [] : [{ [OID_TITLE]: [`max-role:${maxRole}`] }];

/** The part of a certificate's subject that makes it count as this token. */
export const tokenAttribute = (token: NamedToken | undefined): Record<string, string[]>[] =>
  token === undefined ? [] : [{ [OID_TITLE]: [`token:${token.id}:${token.endsWith ?? ""}`] }];

/** An unknown role, from a later version, counts as the lowest. */
export function parseMaxRole(text: unknown): Role | undefined {
  if (typeof text !== "string" || text === "") return undefined;
  return isRole(text) ? text : "viewer";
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
