export const TEAM_PREFIX = "team";

/** A team's name is also the name of a context and of a directory. */
export const isTeamName = (text: string): boolean => /^[a-z0-9][a-z0-9_-]{0,39}$/.test(text);

/** The user that owns a team's work. */
export const teamUser = (team: string): string => `${TEAM_PREFIX}:${team}`;

/** The inverse of `teamUser`; null for any other name. The team may not exist. */
export const teamNameOf = (user: string): string | null =>
  user.startsWith(teamUser("")) ? user.slice(TEAM_PREFIX.length + 1) : null;
