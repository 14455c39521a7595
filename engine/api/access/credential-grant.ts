import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import {
  LOGIN_MILLIS,
  LOGIN_MILLIS_MAX,
  outlastsLogin,
} from "../../model/users/credential-validity.ts";
import { teamUser } from "../../model/users/team-name.ts";
import { LEAF_MILLIS } from "../../security/certificates/certificates.ts";
import { atMost, outranks, type Role } from "../../security/identity.ts";
import { credentialOf, type PresentedCredential } from "../../security/presented-credential.ts";
import type { User } from "../../security/tokens/tokens.ts";
import {
  CREDENTIAL,
  type CredentialRecord,
  type TeamMember,
} from "../../state/access/credential.ts";
import { TEAM_ROLE_MAX, teamOf } from "../../state/access/team.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { memberOf } from "../pipeline/team-member.ts";

/** A credential that a caller wants to create. A `lifetimeMillis` of 0 means the default. */
export type CredentialRequest =
  | { readonly kind: "token"; readonly user: User; readonly lifetimeMillis: number }
  | { readonly kind: "join-token"; readonly lifetimeMillis: number }
  | { readonly kind: "certificate"; readonly user: User }
  | { readonly kind: "team"; readonly team: string }
  | { readonly kind: "renewal" | "login" | "session" };

export type Grant = {
  readonly user: User;
  /** The highest role that a certificate or session can gain later. A token's role never rises. */
  readonly maxRole: Role | undefined;
  readonly expiresAt: UnixMillis;
  /** From now until `expiresAt`. */
  readonly lifetimeMillis: number;
  /** The credential that limits its lifetime, as `credentialOf` names it. Null if none does. */
  readonly parent: string | null;
  /** Set if `user` is a team. */
  readonly member?: TeamMember | undefined;
};

type Kind = CredentialRequest["kind"];

const HOUR_MILLIS = 3_600_000;

const DEFAULT_MILLIS: Readonly<Record<Kind, number>> = {
  token: 12 * HOUR_MILLIS,
  "join-token": HOUR_MILLIS,
  certificate: LEAF_MILLIS,
  team: LEAF_MILLIS,
  renewal: LEAF_MILLIS,
  login: LOGIN_MILLIS,
  session: 12 * HOUR_MILLIS,
};

/**
 * Decides what a credential may create; every operation that issues one calls this. The result never
 * has a higher role than the caller, and ends no later than the token or login that created it. A
 * team's credential ends no later than any credential that created it.
 */
export function grantCredential(
  context: ApiContext,
  caller: Caller,
  request: CredentialRequest,
): Result<Grant, NlError> {
  const { principal, credential } = caller;
  if (principal.kind !== "user") return err(ONLY_USERS);
  const user = userFor(request, sameUser(principal, credential));
  const tied = memberFor(context.replica.view, { ...caller, principal }, { ...request, user });
  if (!tied.ok) return tied;
  const member = tied.value;
  const creator = member === undefined ? principal : { ...principal, name: user.name };
  const rejection = rejectParent(request.kind, credential) ?? rejectUser(creator, user);
  if (rejection !== null) return err(rejection);
  return withLifetime(context, credential, { request, user, member });
}

function withLifetime(
  context: ApiContext,
  credential: PresentedCredential | null,
  {
    request,
    user,
    member,
  }: Pick<Grant, "user" | "member"> & { readonly request: CredentialRequest },
): Result<Grant, NlError> {
  const defaultMillis = DEFAULT_MILLIS[request.kind];
  const lifetimeMillis = ("lifetimeMillis" in request && request.lifetimeMillis) || defaultMillis;
  const now = context.platform.clock.now();
  const wanted = (now + lifetimeMillis) as UnixMillis;
  const maxRole = credential?.maxRole;
  const mayRenew = credential !== null && isRenewable(context, credential);
  // An identity provider's token lasts minutes. It proves the login, and does not limit it.
  if (credential === null || request.kind === "login" || (mayRenew && member === undefined)) {
    return ok({ user, maxRole, expiresAt: wanted, lifetimeMillis, parent: null });
  }
  if (request.kind === "renewal" && !mayRenew) return err(NOT_RENEWABLE);
  // A lifetime that the user chose is rejected if it is too long. The default is shortened instead.
  if (wanted > credential.expiresAt && lifetimeMillis !== defaultMillis)
    return err(tooLong(credential, mayRenew));
  const expiresAt = Math.min(wanted, credential.expiresAt) as UnixMillis;
  return ok({
    user,
    maxRole,
    expiresAt,
    lifetimeMillis: expiresAt - now,
    parent: credentialOf(credential),
    member,
  });
}

/** Whether a listed credential is a certificate that did not come from a login. */
export const isLongLivedCertificate = (record: CredentialRecord): boolean =>
  record.id.startsWith("certificate/") && outlastsLogin(record);

/**
 * Whether the credential is a certificate that did not come from a login. Earlier versions dropped
 * the records of valid logins, so one without a record counts only if it outlasts any login.
 */
export function isRenewable(
  { replica, platform }: ApiContext,
  credential: PresentedCredential,
): boolean {
  if (credential.kind !== "certificate") return false;
  const record = replica.view.records(CREDENTIAL).get(credentialOf(credential));
  if (record !== undefined) return isLongLivedCertificate(record);
  return credential.expiresAt - platform.clock.now() > LOGIN_MILLIS_MAX;
}

function userFor(request: CredentialRequest, self: User): User {
  if (request.kind !== "team") return "user" in request ? request.user : self;
  return { kind: "user", name: teamUser(request.team), role: atMost(self.role, TEAM_ROLE_MAX) };
}

/** The caller, with the lower of two roles: the present one, and the one in its credential. */
const sameUser = (principal: User, credential: PresentedCredential | null): User =>
  credential !== null && outranks(principal.role, credential.role)
    ? { ...principal, role: credential.role }
    : principal;

/**
 * Checks that this kind of credential may create the requested kind. A token cannot create a
 * certificate or session, because those get the role in the user's record, which may be higher.
 */
function rejectParent(kind: Kind, credential: PresentedCredential | null): NlError | null {
  if (kind === "token" || kind === "join-token") return null;
  if (kind === "login") return credential?.kind === "login" ? null : NO_LOGIN;
  return credential?.kind === "certificate" ? null : NO_CERTIFICATE;
}

function rejectUser(caller: User, user: User): NlError | null {
  if (caller.role === "admin") return null;
  if (user.name === caller.name && !outranks(user.role, caller.role)) return null;
  return nlError(
    "forbidden",
    `${caller.name} (${caller.role}) cannot create credentials for another user or a higher role`,
    "ask an administrator",
  );
}

function tooLong({ kind, expiresAt }: PresentedCredential, mayRenew: boolean): NlError {
  const parent = kind === "token" || kind === "session" || mayRenew ? kind : "login";
  const end = new Date(expiresAt).toISOString().slice(0, 16).replace("T", " ");
  return nlError(
    "forbidden",
    `your ${parent} expires at ${end} UTC and cannot create a token that lasts longer`,
    "request a shorter lifetime, or use a certificate from nl certs issue",
  );
}

export const ONLY_USERS = nlError(
  "forbidden",
  "tokens and sessions can be created only for users, not for nodes",
);
const NO_CERTIFICATE = nlError(
  "wrong_state",
  "this call requires a client certificate",
  "ask an administrator to issue one: nl certs issue",
);
const NO_LOGIN = nlError(
  "wrong_state",
  "only an OpenID Connect token can be exchanged for a certificate",
  "ask an administrator to issue a certificate: nl certs issue",
);
const NOT_RENEWABLE = nlError(
  "wrong_state",
  "a certificate obtained by logging in cannot be renewed",
  "log in again: nl login",
);

/** The member to whom a new credential of `user` is tied; undefined if that is no team. */
function memberFor(
  view: ClusterView,
  caller: Caller & { readonly principal: User },
  { kind, user }: { readonly kind: CredentialRequest["kind"]; readonly user: User },
): Result<TeamMember | undefined, NlError> {
  const team = teamOf(view, user.name);
  if (team === undefined && kind !== "team") return ok(undefined);
  if (kind === "certificate") {
    const hint = "issue a personal certificate; its holder then runs nl team use";
    return failWith("refused", `only a member can obtain a certificate of ${user.name}`, hint);
  }
  if (outranks(user.role, TEAM_ROLE_MAX)) {
    return failWith(
      "forbidden",
      `a team cannot have the role ${user.role}`,
      `use ${TEAM_ROLE_MAX}`,
    );
  }
  const { principal, credential } = caller;
  const own = memberOf(caller, view);
  if (own !== undefined && (kind === "team" || user.name !== principal.name)) {
    const message = `a credential of ${principal.name} cannot be exchanged for another team credential`;
    return failWith("forbidden", message, "use your personal certificate");
  }
  const { person, parents } = own ?? { person: principal.name, parents: [] };
  if (credential === null || !team?.members.includes(person)) {
    return err(rejectionError({ kind: "not-a-member", name: person, user: user.name }));
  }
  // A renewal replaces the presented certificate, which is then revoked.
  const presented = kind === "renewal" ? [] : [credentialOf(credential), credential.endsWith ?? []];
  return ok({ person, parents: [...parents, ...presented.flat()] });
}
