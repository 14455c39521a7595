import { teamUser } from "../../model/users/team-name.ts";
import { isActiveMember } from "../../state/access/membership.ts";
import { ownerRights } from "../../state/access/owner-rights.ts";
import { TEAM } from "../../state/access/team.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

/**
 * Whether one schedule may have another in `needs` (ADR-0127). A need lets the other's owner decide
 * when the dependent runs, so it is valid only between owners that can already start both:
 *
 * - The schedules have one owner.
 * - Or they have the same `team`, and each owner is a member, that team or an administrator.
 *
 * The answer is never stored. While a need is invalid, it releases no run and passes on no times.
 *
 * Example: Bea's `report` needs Ann's `build`, and both have `team: data`. Ann removes `build`, and
 * Cy creates one with `team: data`. Unless Cy is a member, his successes do not start `report`.
 */

export type NeedParty = Pick<Schedule, "id" | "principal" | "team" | "mayUseAll">;

export type NeedObstacle = { readonly cause: string; readonly remedy: string };

export const mayNeed = (view: ClusterView, dependent: NeedParty, needed: NeedParty): boolean =>
  needObstacle(view, dependent, needed) === null;

/** The schedule of this name, if the dependent may need it. */
export function validNeed(
  view: ClusterView,
  dependent: NeedParty,
  name: string,
): Schedule | undefined {
  const needed = view.records(SCHEDULE).get(name);
  return needed && mayNeed(view, dependent, needed) ? needed : undefined;
}

export function needObstacle(
  view: ClusterView,
  dependent: NeedParty,
  needed: NeedParty,
): NeedObstacle | null {
  if (dependent.principal === needed.principal) return null;
  const team = needed.team ?? dependent.team;
  if (team === undefined) {
    return { cause: "neither schedule has a team", remedy: 'set the same "team: NAME" on both' };
  }
  const unshared = [dependent, needed].find((one) => one.team !== team);
  if (unshared !== undefined) {
    const cause = `${unshared.id} is not shared with team ${team}`;
    return { cause, remedy: `${userOf(unshared)} must set "team: ${team}" on ${unshared.id}` };
  }
  const outsider = [dependent, needed].find((one) => !actsForTeam(view, one, team));
  if (outsider === undefined) return null;
  const cause = view.records(TEAM).has(team)
    ? `${userOf(outsider)} is not an active member of team ${team}`
    : `team ${team} does not exist`;
  return {
    cause,
    remedy: `an administrator must list both owners: nl team set ${team} --members USERS`,
  };
}

function actsForTeam(view: ClusterView, schedule: NeedParty, team: string): boolean {
  if (!view.records(TEAM).has(team)) return false;
  const user = userOf(schedule);
  const isAdmin = schedule.mayUseAll && ownerRights(view, schedule.principal).mayBeAdmin;
  return isAdmin || user === teamUser(team) || isActiveMember(view, user, teamUser(team));
}

const userOf = ({ principal }: NeedParty): string => principal.replace(/^user\//, "");
