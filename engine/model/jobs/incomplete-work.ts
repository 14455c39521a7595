import { type NlError, nlError } from "../error-code.ts";

const ENDINGS: Readonly<Record<string, string>> = { failed: "failed", cancelled: "was cancelled" };

/**
 * Work that has not completed may have left a file that is empty or cut off, and looks like any
 * other. A name or a date therefore does not deliver it.
 */
export const incompleteWork = (subject: string, state: string, hint: string): NlError =>
  nlError(
    "wrong_state",
    `${subject} ${ENDINGS[state] ?? "has not finished"}, so its files and result may be incomplete`,
    hint,
  );
