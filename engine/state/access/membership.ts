import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { CREDENTIAL } from "./credential.ts";
import { teamOf } from "./team.ts";
import { USER } from "./user.ts";

/** Whether `person` may now act as the team `user`. */
export const isActiveMember = (view: ClusterView, person: string, user: string): boolean =>
  teamOf(view, user)?.members.includes(person) === true &&
  !view.records(USER).get(person)?.disabled;

/** Call after a change of teams or users. A member who returns does not get these credentials back. */
export function revokeFormerMembers(applying: Applying): void {
  const { state, principal } = applying;
  for (const record of [...state.records(CREDENTIAL).values()]) {
    const { member, user, revoked } = record;
    if (member === undefined || revoked || isActiveMember(state, member.person, user)) continue;
    applying.put(CREDENTIAL, { ...record, revoked: true, principal });
  }
}
