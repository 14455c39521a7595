/**
 * A rolling change stores its lock and its hold on the feature level as tokens of these users,
 * because the servers that it upgrades already store those (ADR-0085).
 */
export const LOCK_USER = "nl-rolling-lock";
export const LEVEL_HOLD_USER = "nl-level-hold";

/** A lock or hold that has ended. A valid token is never hidden, whatever its user. */
export const isSpentLock = ({ user, revoked }: { user: string; revoked: boolean }): boolean =>
  revoked && (user === LOCK_USER || user === LEVEL_HOLD_USER);
