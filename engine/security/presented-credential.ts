import { X509Certificate } from "node:crypto";
import type { UnixMillis } from "../model/ids.ts";
import type { Role } from "./identity.ts";

/** What a user has shown to prove who they are. */
export type PresentedCredential = {
  readonly kind: "certificate" | "token" | "session" | "login";
  /** Serial number or token id; of a session that of the certificate which opened it. */
  readonly id: string;
  /** The role that it names. The user's record may say another one. */
  readonly role: Role;
  readonly expiresAt: UnixMillis;
  /**
   * A second id whose revocation ends it: `session/ID` of a session, and of a token the login that
   * created it.
   */
  readonly endsWith?: string;
  /** An OpenID Connect token that no required claim vouches for: its user must have a record. */
  readonly needsRecord?: boolean;
};

/** How it is called where it can be revoked: a session ends with the certificate that opened it. */
export const credentialOf = ({ kind, id }: Pick<PresentedCredential, "kind" | "id">): string =>
  `${kind === "session" ? "certificate" : kind}/${id}`;

type Dates = Pick<PresentedCredential, "id" | "expiresAt">;

/** By the very bytes that one connection keeps: they are read once, not for each of its calls. */
const read = new WeakMap<Uint8Array, Dates>();

/** Of a certificate that TLS has verified, in DER. */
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

/** How it travels in a forwarded call, beside the principal, which has the role. */
export const formatPresented = ({ kind, id }: PresentedCredential): string => `${kind}/${id}`;

/** The inverse of `formatPresented`; null when the text is none. */
export function parsePresented(
  text: string,
  role: Role,
  expiresAt: UnixMillis,
): PresentedCredential | null {
  const [, kind, id = ""] = /^([a-z]+)\/([\w-]{1,64})$/.exec(text) ?? [];
  const known = KINDS.find((one) => one === kind);
  return known === undefined ? null : { kind: known, id, role, expiresAt };
}
