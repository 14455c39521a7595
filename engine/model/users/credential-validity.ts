import { isInvitation } from "./invitation.ts";

/** What decides whether a credential is valid, apart from its record. */
export type Validity = {
  readonly now: number;
  /** When the oldest trusted CA was made. Earlier credentials came from a CA that was rotated out. */
  readonly trustedSince: number;
};

export type ListedCredential = {
  readonly id: string;
  readonly user: string;
  readonly role: string;
  readonly createdAt: number;
  readonly expiresAt: number;
  readonly revoked: boolean;
};

const HOUR_MILLIS = 3_600_000;
/** A working day: someone who has left the identity provider soon loses access. */
export const LOGIN_MILLIS = 12 * HOUR_MILLIS;
/** Upper bound on the remaining lifetime of a login, allowing for clock skew. */
export const LOGIN_MILLIS_MAX = LOGIN_MILLIS + HOUR_MILLIS;

/** Whether the credential would be accepted unless it was revoked. Lists show only these. */
export const isCurrent = (one: ListedCredential, { now, trustedSince }: Validity): boolean =>
  one.expiresAt > now && one.createdAt >= trustedSince;

export const isValid = (one: ListedCredential, validity: Validity): boolean =>
  !one.revoked && isCurrent(one, validity);

/** False for a login, and for every credential that was made with one. */
export const outlastsLogin = ({ createdAt, expiresAt }: ListedCredential): boolean =>
  expiresAt - createdAt > LOGIN_MILLIS_MAX;

/** An invitation does not count: its holder can do nothing but exchange it for a certificate. */
export const isAdminCredential = (one: ListedCredential): boolean =>
  one.role === "admin" && !isInvitation(one);

/**
 * The time from which all of one user's listed administrator's credentials are revoked ones. It is 0
 * if they are already, and null if that time does not come.
 *
 * Only a revoked credential for which `grantsRole` holds counts. A user of single sign-on has her role
 * from her identity provider, so the revocation of a login takes nothing from her.
 *
 * Example: Bea's certificate is revoked, and her token is valid until Friday. The result is Friday.
 * If only the token were revoked, it would be null, because the certificate outlasts it.
 */
export function endOfAdminRights(
  held: readonly ListedCredential[],
  validity: Validity,
  grantsRole: (one: ListedCredential) => boolean = outlastsLogin,
): number | null {
  const listed = held.filter((one) => isAdminCredential(one) && isCurrent(one, validity));
  const lastExpiry = (some: readonly ListedCredential[]): number =>
    some.reduce((last, { expiresAt }) => Math.max(last, expiresAt), 0);
  const validUntil = lastExpiry(listed.filter(({ revoked }) => !revoked));
  const revokedUntil = lastExpiry(listed.filter((one) => one.revoked && grantsRole(one)));
  return revokedUntil > validUntil ? validUntil : null;
}
