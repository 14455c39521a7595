import type { RemarkKind } from "./run-remarks.ts";

/**
 * What became of a scheduled time (ADR-0131).
 *
 * | Outcome     | Cursor, `NL_PREVIOUS_AT` | Alerts and history | `needs`     | A backfill |
 * |-------------|--------------------------|--------------------|-------------|------------|
 * | `completed` | Advance                  | Success            | Starts      | Skips      |
 * | `held`      | Stay                     | Success            | Starts      | Skips      |
 * | `empty`     | Stay                     | Not counted        | Passes over | Runs       |
 * | `failed`    | Stay                     | No success         | Waits       | Runs       |
 * | `skipped`   | Stay                     | No success         | Skips       | Runs       |
 */
export type RunOutcome = "completed" | "held" | "empty" | "failed" | "skipped";

/** Why a time has its outcome. A held or partly empty run has the kind of a remark. */
export type OutcomeReason = {
  readonly kind: RemarkKind | "failed" | "cancelled" | "refused" | "missed" | "skipped";
  /** Empty if it is about the whole run. */
  readonly step: string;
  readonly cause: string;
};

export const isSuccessful = (outcome: RunOutcome | undefined): boolean =>
  outcome === "completed" || outcome === "held";

export const newerFilesText = (date: string): string =>
  `an empty run has newer files; to select it, use --date ${date}`;
