import type { RunRemark, RunRemarks } from "../../proto/gen/nl/v1/flows.ts";
import { boolean, listOf, number, recordOf, text } from "./record-table.ts";

export const RUN_CAUSE = text
  .describe("Why the run of a schedule started, such as time, manual or backfill")
  .omitZero();

export const CURSOR_HELD = boolean.describe(
  "It completed, but the next run receives the same NL_PREVIOUS_RESULT again",
);

export const REMARKS = {
  cursorHeld: CURSOR_HELD.omitZero().from("isCursorHeld"),
  remarks: listOf(recordOf<RunRemark>()({ kind: text, step: text, message: text, remedy: text }))
    .describe("What the state of a scheduled run does not show, such as a step that was left out")
    .optional()
    .via(({ items }: RunRemarks) => items),
};

/** What the record of a scheduled run adds to its outcome. The released records differ in zeros. */
export const runNotes = (presence: "optional" | "omitZero") => ({
  timezone: text.describe("The time zone that its jobs were given")[presence](),
  failedStep: text[presence](),
  retries: number.describe("The attempts after the first, of all its jobs")[presence](),
  repaired: boolean
    .from("isRepaired")
    .describe("It had failed, and a rerun or backfill has completed")
    .omitZero(),
  outOfDate: text.describe("The first steps that are out of date, separated by commas")[presence](),
  missedAfter: number.describe("How many of the following times were missed too")[presence](),
  empty: boolean.describe("It, or the runs that it needs, had nothing to do")[presence](),
  previousResult: text
    .describe("The NL_PREVIOUS_RESULT of its jobs; not for other users")
    [presence](),
  storedResult: text.describe("The result that it stored for the next run")[presence](),
  ...REMARKS,
});
