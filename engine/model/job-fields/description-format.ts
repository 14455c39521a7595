import type { Format } from "./field.ts";

/** The rule for the `description` of a job, a flow and a schedule. */
export const DESCRIPTION_FORMAT: Format = {
  pattern: /^(?:[^\p{Cc}\p{Cs}]|[\n\t]){0,1000}$/u,
  message: "must be text of at most 1000 characters, without control characters",
  hint: "description: Loads the orders of one day",
};
