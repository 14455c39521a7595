import type { Role } from "../../model/node/user-role.ts";
import type { Validity } from "../../model/users/credential-validity.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { isUserOf, type Secret } from "../secrets/secret.ts";
import { FORMER_ADMIN } from "./former-admin.ts";
import { isRemovedUser } from "./removed-user.ts";
import { roleOfCredentials } from "./role-of-user.ts";
import { USER } from "./user.ts";

/** An upper bound: it takes rights away from a job or schedule, and never adds any. */
export type OwnerRights = { readonly maySubmit: boolean; readonly mayBeAdmin: boolean };

type Users = Pick<ClusterView, "records" | "appliedAt">;

/**
 * What an owner may do now, for work that is done in their name while they are not calling: schedule
 * runs, reruns, secrets at the start of a job, notifications.
 */
export function ownerRights(view: Users, principal: string): OwnerRights {
  const name = principal.replace("user/", "");
  const user = view.records(USER).get(name);
  if (user?.disabled || isRemovedUser(view, name)) return { maySubmit: false, mayBeAdmin: false };
  const hasLostAdmin = view.appliedAt >= (view.records(FORMER_ADMIN).get(name)?.endsAt ?? Infinity);
  // Without a role on record, the credential that created the work decides. It may have expired
  // since, or may never have been listed, so the lack of a valid one takes nothing away.
  return rightsOf(user?.role || (hasLostAdmin ? "submitter" : "admin"));
}

/** The rights that a user's recorded credentials grant. Used once the user record is removed. */
export const credentialRights = (view: Users, name: string, validity: Validity): OwnerRights =>
  rightsOf(roleOfCredentials(view, name, validity) ?? "viewer");

const rightsOf = (role: Role): OwnerRights => ({
  maySubmit: role !== "viewer",
  mayBeAdmin: role === "admin",
});

/**
 * Whether a job that was admitted (`submit-jobs.ts`) may still use a secret. If the secret's users
 * have not changed since and its owner is not among them, an administrator submitted it.
 */
export function mayStillUse(
  view: Users,
  secret: Secret,
  job: Pick<Job, "principal" | "submittedIndex">,
): boolean {
  const { maySubmit, mayBeAdmin } = ownerRights(view, job.principal);
  if (isUserOf(secret, job.principal)) return maySubmit;
  return mayBeAdmin && job.submittedIndex > secret.usersSince;
}
