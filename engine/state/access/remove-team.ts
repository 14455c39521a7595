import { teamUser } from "../../model/users/team-name.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { DEFAULT_RECEIVERS } from "../notifications/default-receivers.ts";
import { revokeFormerMembers } from "./membership.ts";
import { TEAM } from "./team.ts";

type RemoveTeam = { readonly kind: "remove-team"; readonly name: string };

export const REMOVE_TEAM: LogCommand<RemoveTeam, "removeTeam"> = {
  kind: "remove-team",
  level: TEAM.level,
  describe: ({ name }) => `remove team ${name}`,
  apply: applyRemoveTeam,
};

/** A team with schedules stays, because they would go on running without an owner to repair them. */
function applyRemoveTeam(applying: Applying, { name }: RemoveTeam): Outcome {
  const { state } = applying;
  if (!state.records(TEAM).has(name)) return applying.reject({ kind: "unknown-team", name });
  const owner = { principal: `user/${teamUser(name)}` };
  const id = applying.upward.scheduleOwnedBy(state, owner);
  if (id !== undefined) return applying.reject({ kind: "team-has-schedules", name, id });
  applying.remove(TEAM, name);
  applying.remove(DEFAULT_RECEIVERS, owner.principal);
  revokeFormerMembers(applying);
  return applying.done();
}
