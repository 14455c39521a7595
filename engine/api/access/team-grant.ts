import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { outranks } from "../../security/identity.ts";
import { credentialOf } from "../../security/presented-credential.ts";
import type { User } from "../../security/tokens/tokens.ts";
import type { TeamMember } from "../../state/access/credential.ts";
import { TEAM_ROLE_MAX, teamOf } from "../../state/access/team.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import type { Caller } from "../pipeline/caller.ts";
import { memberOf } from "../pipeline/team-member.ts";
import type { CredentialRequest } from "./credential-grant.ts";

/** The member to whom a new credential of `user` is tied; undefined if that is no team. */
export function memberFor(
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
