import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { isName, ROLES } from "../../security/identity.ts";
import type { User } from "../../security/tokens/tokens.ts";

/** Validates a user name and a role from a request. */
export function readUser(asked: {
  readonly user: string;
  readonly role: string;
}): Result<User, NlError> {
  const { user: name } = asked;
  if (!isName(name)) return err(NO_NAME);
  const role = ROLES.find((known) => known === asked.role);
  if (role === undefined) return err(NO_ROLE);
  return ok({ kind: "user", name, role });
}

export const NO_NAME = nlError(
  "invalid_argument",
  "invalid user name",
  "use at most 63 characters from a-z, 0-9, dot and dash",
);

export const NO_ROLE = nlError(
  "invalid_argument",
  "unknown role",
  `use one of ${ROLES.join(", ")}: nl help roles`,
);
