/** A note of `here-notes.ts`, or a remark on it, and then its names. No name has a semicolon. */
const LIST =
  /((?:artifacts: (?:not kept|not followed|kept from)|did not keep|kept files of)[^:;]*): [^;]*/g;

/**
 * A detail, remark or alert for a user who may not list a job's files. It works on the text, because
 * details and alerts are stored as text.
 */
export const withoutFileNames = (text: string): string => text.replace(LIST, "$1");
