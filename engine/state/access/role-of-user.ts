import { ROLES, type Role } from "../../model/node/user-role.ts";
import { isValid, type Validity } from "../../model/users/credential-validity.ts";
import type { ClusterView } from "../cluster-state.ts";
import { CREDENTIAL, type CredentialRecord } from "./credential.ts";
import { USER } from "./user.ts";

type Users = Pick<ClusterView, "records">;

type Among = Validity & {
  /** Credentials that do not count. */
  readonly except?: (record: CredentialRecord) => boolean;
};

/**
 * The assigned role, or else the highest of the user's valid credentials; undefined without either
 * (ADR-0139). A single credential may have a lower one.
 */
export const roleOfUser = (view: Users, name: string, among: Among): Role | undefined =>
  view.records(USER).get(name)?.role || roleOfCredentials(view, name, among);

/** What `roleOfUser` returns for a user without a record. */
export function roleOfCredentials(view: Users, name: string, among: Among): Role | undefined {
  const held = [...view.records(CREDENTIAL).values()].filter(
    (one) => one.user === name && isValid(one, among) && !among.except?.(one),
  );
  return ROLES.find((role) => held.some((one) => (one.role || "viewer") === role));
}
