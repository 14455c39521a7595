import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { STORE_LEVEL } from "../../model/feature-level.ts";
import { isName, ROLES } from "../../security/identity.ts";
import type { PresentedCredential } from "../../security/presented-credential.ts";
import type { User } from "../../security/tokens/tokens.ts";
import { isUserName, USER_NAME_LENGTH_MAX } from "../../security/user-name.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { needsLevel } from "./errors.ts";

/** Validates a user name and a role from a request. */
export function readUser(
  view: ClusterView,
  request: { readonly user: string; readonly role: string },
): Result<User, NlError> {
  const { user: name } = request;
  const rejection = rejectUserName(view, name);
  if (rejection !== null) return err(rejection);
  const role = ROLES.find((known) => known === request.role);
  if (role === undefined) return err(NO_ROLE);
  return ok({ kind: "user", name, role });
}

export const rejectUserName = (view: ClusterView, name: string): NlError | null =>
  isUserName(name) ? rejectNewerUser(view, name) : NO_NAME;

/** Older servers accept only the names that nodes can have, and would ignore a highest role. */
export function rejectNewerUser(
  view: ClusterView,
  name: string,
  { maxRole }: Pick<PresentedCredential, "maxRole"> = {},
): NlError | null {
  const level = STORE_LEVEL;
  if (view.featureLevel >= level) return null;
  if (!isName(name)) return needsLevel(view, `the user name ${name}`, { level });
  return maxRole === undefined ? null : needsLevel(view, "--oidc-max-role", { level });
}

const NO_NAME = nlError(
  "invalid_argument",
  "invalid user name",
  `use at most ${USER_NAME_LENGTH_MAX} letters, digits and . _ - + @, as nl whoami prints it`,
);

export const NO_ROLE = nlError(
  "invalid_argument",
  "unknown role",
  `use one of ${ROLES.join(", ")}: nl help roles`,
);
