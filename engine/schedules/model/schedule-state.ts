/** The words for a schedule, in the order in which lists show them: problems first. */
export const SCHEDULE_STATES = [
  "failed",
  "alerting",
  "held",
  "running",
  "waiting",
  "completed",
  "empty",
  "skipped",
  "new",
  "paused",
] as const;

export type ScheduleState = (typeof SCHEDULE_STATES)[number];

/** In place of a state, this selects all schedules. */
export const ANY_STATE = "any";

/** The flags of a completed run, under the names that they have in the state, gRPC and JSON. */
export type CompletedRun = {
  readonly empty?: boolean | undefined;
  readonly isEmpty?: boolean | undefined;
  readonly cursorHeld?: boolean | undefined;
  readonly isCursorHeld?: boolean | undefined;
};

export const isScheduleState = (word: string): word is ScheduleState =>
  SCHEDULE_STATES.some((state) => state === word);

/** The word that replaces `completed`, if any. A held run without a cursor shows as completed. */
export function qualifier(run: CompletedRun): "empty" | "held" | undefined {
  if (run.empty || run.isEmpty) return "empty";
  return run.cursorHeld || run.isCursorHeld ? "held" : undefined;
}
