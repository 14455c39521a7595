/**
 * A rolling change stores its lock and its hold on the feature level as tokens of these users,
 * because the servers that it upgrades already store those (ADR-0085).
 */
export const LOCK_USER = "nl-rolling-lock";
export const LEVEL_HOLD_USER = "nl-level-hold";
