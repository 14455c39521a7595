/** Why a run started. A rerun keeps the cause of its run. */
export type RunCause = "time" | "manual" | "backfill" | "needs" | "webhook";
