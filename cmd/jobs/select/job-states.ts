export const LIVE_STATES: readonly string[] = ["pending", "assigned", "running"];
export const FINISHED_STATES: readonly string[] = ["completed", "failed", "cancelled"];
