import { type NlError, nlError } from "../../model/error-code.ts";
import { teamNameOf } from "../../model/users/team-name.ts";
import { credentialOf } from "../../security/presented-credential.ts";
import { CREDENTIAL, type TeamMember } from "../../state/access/credential.ts";
import { teamOf, teamsWith } from "../../state/access/team.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Caller } from "./caller.ts";

/** The member behind a team's credential, whether or not it is still valid. */
export function memberOf(
  { principal, credential }: Caller,
  view: ClusterView,
): TeamMember | undefined {
  if (principal.kind !== "user" || credential === null || teamNameOf(principal.name) === null)
    return;
  return view.records(CREDENTIAL).get(credentialOf(credential))?.member;
}

/** Names the person of a caller that has not been authorized. An authorized caller has it already. */
export function withPerson<C extends Caller>(caller: C, view: ClusterView): C {
  const member = memberOf(caller, view);
  return member === undefined ? caller : { ...caller, person: member.person };
}

/** Adds `sharedBy`. It reads the state at each use, because a call may wait for days. */
export function withSharing<C extends Caller>(
  caller: C,
  replica: { readonly view: ClusterView },
): C {
  const { principal } = caller;
  if (principal.kind !== "user" || teamsWith(replica.view, principal.name).length === 0)
    return caller;
  const sharedBy: Caller["sharedBy"] = (object) =>
    replica.view.upward.sharedSchedule(replica.view, principal.name, object);
  return { ...caller, sharedBy };
}

/**
 * Null for a personal credential, and for a team's that is still valid. The entry that ends a
 * membership also revokes its credentials.
 */
export function rejectTeamCredential(
  { principal, credential }: Caller,
  view: ClusterView,
): NlError | null {
  if (principal.kind !== "user" || credential === null) return null;
  const { name } = principal;
  const team = teamNameOf(name);
  if (team === null) return null;
  const records = view.records(CREDENTIAL);
  const record = records.get(credentialOf(credential));
  const ended = (why: string): NlError =>
    nlError(
      "unauthenticated",
      `the ${credential.kind} of ${name} ${why}`,
      `a member gets a new certificate with nl team use ${team}; nl context use selects a personal one`,
    );
  if (record?.member === undefined) {
    // Without such a team, an administrator or an issuer may have given this name to a plain user.
    const isPlainUser =
      !teamOf(view, name) && (record !== undefined || credential.kind === "login");
    return isPlainUser ? null : ended("belongs to no known member");
  }
  const { person, parents } = record.member;
  if (record.revoked) return ended(`was revoked, or ${person} was removed or disabled`);
  const parent = parents.find((id) => records.get(id)?.revoked);
  return parent === undefined ? null : ended(`ended with the ${parent.replace("/", " ")}`);
}
