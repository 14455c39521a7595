import { err, ok, type Result } from "../../lib/result.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { IssuerSettings } from "../../model/node/issuer-settings.ts";
import { atMost, ROLES } from "../identity.ts";
import { USER_NAME_LENGTH_MAX, userNameOf } from "../user-name.ts";
import type { User } from "./tokens.ts";

type Claims = Readonly<Record<string, unknown>>;

type Admitted = {
  readonly user: User;
  /** Neither a required claim nor a group vouches for the user. */
  readonly needsRecord: boolean;
};

/** Decides who the verified claims of a token stand for, and with which role. */
export function admitClaims(settings: IssuerSettings, signed: Claims): Result<Admitted, NlError> {
  const { required, groupsClaim, roles, maxRole } = settings;
  const claims = isEmailVerified(signed) ? signed : { ...signed, email: undefined };
  const unmet = Object.entries(required).find(([claim, any]) => !has(claims, claim, any));
  if (unmet !== undefined) return err(notAdmitted(unmet[0]));
  const name = userNameFromClaims(settings, signed);
  if (!name.ok) return name;
  const granted = ROLES.find((role) => has(claims, groupsClaim, roles[role] ?? []));
  return ok({
    user: { kind: "user", name: name.value, role: atMost(granted ?? "viewer", maxRole) },
    needsRecord: granted === undefined && Object.keys(required).length === 0,
  });
}

/** The claims that `admitClaims` reads, so that a client can request them. */
export function neededClaims(settings: IssuerSettings): readonly string[] {
  const { userClaim, required, groupsClaim, roles } = settings;
  const groups = Object.keys(roles).length === 0 ? [] : [groupsClaim];
  return [...new Set([userClaim, ...Object.keys(required), ...groups, "email", "email_verified"])];
}

function userNameFromClaims(
  { userClaim, prefix }: IssuerSettings,
  claims: Claims,
): Result<string, NlError> {
  const value = claimAt(claims, userClaim);
  if (typeof value !== "string" || value === "") {
    return err(noName(`the token has no "${userClaim}" claim with a user name`));
  }
  if (isUnverifiedAddress(userClaim, value, claims)) return err(unverified(value));
  const name = userNameOf(prefix, value);
  if (name !== null) return ok(name);
  const limit = `a user name of at most ${USER_NAME_LENGTH_MAX} characters`;
  return err(noName(`the token's "${userClaim}" claim does not give ${limit}`));
}

/**
 * Where users choose their own name, it can look like a colleague's address. An issuer that reports
 * on verification must therefore have verified that very address. Entra ID does not report on it:
 * its sign-in names are assigned, as `sub` is everywhere.
 */
function isUnverifiedAddress(claim: string, value: string, claims: Claims): boolean {
  if (claim === "email") return !isEmailVerified(claims);
  if (claim === "sub" || !value.includes("@") || !("email_verified" in claims)) return false;
  return !isEmailVerified(claims) || `${claims["email"]}`.toLowerCase() !== value.toLowerCase();
}

/** Amazon Cognito sends the boolean as text, and Entra ID calls it `xms_edov`. */
function isEmailVerified(claims: Claims): boolean {
  const verified = claims["email_verified"] ?? claims["xms_edov"];
  return verified === true || verified === "true";
}

/** A claim that is a list, such as `groups`, matches if one of its items does. */
const has = (claims: Claims, claim: string, allowed: readonly string[]): boolean =>
  [claimAt(claims, claim)]
    .flat()
    .some((item) => item !== undefined && typeof item !== "object" && allowed.includes(`${item}`));

/** The claim of that name, or else a nested one, such as Keycloak's `realm_access.roles`. */
function claimAt(claims: unknown, name: string): unknown {
  if (typeof claims !== "object" || claims === null) return undefined;
  const own = (key: string) => (Object.hasOwn(claims, key) ? (claims as Claims)[key] : undefined);
  const [first = "", ...rest] = name.split(".");
  return own(name) ?? (rest.length === 0 ? undefined : claimAt(own(first), rest.join(".")));
}

const notAdmitted = (claim: string): NlError =>
  nlError(
    "forbidden",
    `the token's "${claim}" claim is missing or has no allowed value`,
    "an administrator sets the allowed values: nl agent --oidc-require CLAIM=VALUE",
  );

const noName = (sentence: string): NlError =>
  nlError(
    "unauthenticated",
    sentence,
    "add it to the issuer's ID tokens, or use another claim: nl agent --oidc-user CLAIM",
  );

const unverified = (address: string): NlError =>
  nlError(
    "unauthenticated",
    `the issuer has not verified the e-mail address ${cleanLine(address)}`,
    "verify it with the identity provider, then log in again",
  );
