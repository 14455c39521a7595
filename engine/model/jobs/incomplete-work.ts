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

/** Its files and result were made from earlier inputs, and look like any others. */
export const outOfDateWork = (
  { step, flowId }: { readonly step: string; readonly flowId: string },
  readAnyway: string,
): NlError =>
  nlError(
    "wrong_state",
    `step ${step} is out of date, so its files and result do not match the steps before it`,
    `to update it: nl rerun --failed ${flowId}; ${readAnyway}`,
  );
