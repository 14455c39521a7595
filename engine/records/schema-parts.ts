import { z } from "zod";

export const text = z.string();
export const texts = z.array(text);
export const number = z.number();
export const measured = z.number().nullable().describe("Null if it was not measured");
export const boolean = z.boolean();
export const time = z.iso.datetime();

/** Typed as a plain string, because a newer server may send a value that this version does not know. */
export const oneOf = (values: readonly string[]): z.ZodType<string> => z.enum(values);

/** One schema for each field of a protobuf message, so that a new field cannot be left out. */
export type ShapeOf<Message> = Record<keyof Message, z.ZodType>;

export const runCause = text
  .describe("Why the run of a schedule started, such as time, manual or backfill")
  .exactOptional();

export const REMARKS_SHAPE = {
  cursorHeld: boolean
    .describe("It completed, but the next run receives the same NL_PREVIOUS_RESULT again")
    .optional(),
  remarks: z
    .array(z.strictObject({ kind: text, step: text, message: text, remedy: text }))
    .describe("What the state of a scheduled run does not show, such as a step that was left out")
    .optional(),
};

/** What the record of a scheduled run adds to its outcome. */
export const RUN_NOTES_SHAPE = {
  timezone: text.describe("The time zone that its jobs were given").optional(),
  failedStep: text.optional(),
  retries: number.describe("The attempts after the first, of all its jobs").optional(),
  repaired: boolean.describe("It had failed, and a rerun or backfill has completed").optional(),
  outOfDate: text.describe("The first steps that are out of date, separated by commas").optional(),
  missedAfter: number.describe("How many of the following times were missed too").optional(),
  empty: boolean.describe("It, or the runs that it needs, had nothing to do").optional(),
  previousResult: text
    .describe("The NL_PREVIOUS_RESULT of its jobs; not for other users")
    .optional(),
  storedResult: text.describe("The result that it stored for the next run").optional(),
  ...REMARKS_SHAPE,
};
