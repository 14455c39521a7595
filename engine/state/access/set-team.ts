import { isFull, LIMITS } from "../../model/limits.ts";
import { teamUser } from "../../model/users/team-name.ts";
import type { Applying } from "../applying.ts";
import type { Outcome, Rejection } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { CREDENTIAL } from "./credential.ts";
import { revokeFormerMembers } from "./membership.ts";
import { TEAM } from "./team.ts";

type SetTeam = {
  readonly kind: "set-team";
  readonly name: string;
  readonly members: readonly string[];
};

export const SET_TEAM: LogCommand<SetTeam, "setTeam"> = {
  kind: "set-team",
  wireCase: "setTeam",
  level: TEAM.level,
  describe: ({ name, members }) => `set team ${name}: ${members.join(", ") || "no members"}`,
  apply: applySetTeam,
};

function applySetTeam(applying: Applying, { name, members }: SetTeam): Outcome {
  const { state, at: updatedAt, principal } = applying;
  const existed = state.records(TEAM).has(name);
  const rejection = existed ? null : rejectNewTeam(applying, name);
  if (rejection !== null) return { kind: "refused", rejection };
  applying.put(TEAM, { id: name, members, updatedAt, principal });
  revokeFormerMembers(applying);
  return applying.done(existed);
}

function rejectNewTeam({ state, at }: Applying, name: string): Rejection | null {
  if (isFull("teams", state.records(TEAM).size))
    return { kind: "too-many-teams", limit: LIMITS.teams };
  const held = [...state.records(CREDENTIAL).values()].find(
    ({ user, revoked, expiresAt }) => user === teamUser(name) && !revoked && expiresAt > at,
  );
  return held === undefined ? null : { kind: "team-name-taken", name, id: held.id };
}
