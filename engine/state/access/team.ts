import { TEAMS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { teamNameOf } from "../../model/users/team-name.ts";
import type { ClusterView } from "../cluster-state.ts";
import { list, number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** The users who may obtain credentials of the user `team:ID` (ADR-0087). */
export type Team = {
  readonly id: string;
  readonly members: readonly string[];
  readonly updatedAt: UnixMillis;
  readonly principal: string;
};

/** Restored only together with the users that it names. */
export const TEAM = recordKind<Team>({
  name: "team",
  number: 200,
  level: TEAMS_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: { id: word(), members: list(word()), updatedAt: number(), principal: word() },
});

/** Every member controls the team's jobs, so no member's higher role may reach them. */
export const TEAM_ROLE_MAX = "submitter";

type Teams = Pick<ClusterView, "records">;

/** The team that a user name stands for. */
export const teamOf = (view: Teams, user: string): Team | undefined =>
  view.records(TEAM).get(teamNameOf(user) ?? "");

export const teamsWith = (view: Teams, person: string): readonly Team[] =>
  [...view.records(TEAM).values()].filter(({ members }) => members.includes(person));
