import type { OtherUser } from "../../../proto/gen/nl/v1/access.ts";
import { isInvitation } from "../../model/users/invitation.ts";
import { teamNameOf } from "../../model/users/team-name.ts";
import { CREDENTIAL, holderOf } from "../../state/access/credential.ts";
import { USER } from "../../state/access/user.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { USAGE } from "../../state/quotas/usage.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";

const USER_PREFIX = "user/";

/**
 * The users without a record who may be able to log in. The cluster does not list every credential:
 * not that of single sign-on, or an unused one whose record a restore has lost.
 * Such users are known from what they have done.
 */
export function otherUsers(context: ApiContext, caller: Caller, view: ClusterView): OtherUser[] {
  const users = new Map<string, OtherUser>();
  for (const principal of [authorOf(caller.principal), ...activePrincipals(view)]) {
    if (!principal.startsWith(USER_PREFIX)) continue;
    const name = principal.slice(USER_PREFIX.length);
    users.set(name, { name, knownFrom: "activity", updatedAt: 0, principal: "" });
  }
  const now = context.platform.clock.now();
  for (const record of view.records(CREDENTIAL).values()) {
    const { id, revoked, expiresAt, createdAt: updatedAt, principal } = record;
    if (revoked || expiresAt <= now || updatedAt < context.certificates.trustedSince) continue;
    const name = holderOf(record);
    const knownFrom = isInvitation(record) ? "invitation" : id.slice(0, id.indexOf("/"));
    users.set(name, { name, knownFrom, updatedAt, principal });
  }
  return [...users.values()]
    .filter(({ name }) => teamNameOf(name) === null && !view.records(USER).has(name))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function* activePrincipals(view: ClusterView): Iterable<string> {
  yield* view.owners.all();
  for (const { id } of view.records(USAGE).values()) yield id.slice(id.indexOf(" ") + 1);
  for (const records of [view.records(SCHEDULE), view.records(CREDENTIAL), view.records(USER)]) {
    for (const { principal } of records.values()) yield principal;
  }
}
