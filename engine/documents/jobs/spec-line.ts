/** Job specs as JSON, one on each line: what stands there beside them, and what is none. */

const ONE_A_LINE = ", one on each line (jq -c '.[]' FILE makes them of a list)";

/** Nothing to submit: a comment, or a bracket around a list whose specs have a line each. */
export const isBetweenSpecs = (text: string): boolean => /^\s*(?:$|#|\/\/|[[\]],?\s*$)/.test(text);

/** Lines that were cut from a list still have their commas. */
export const withoutComma = (text: string): string => text.replace(/(?<=\}),\s*$/, "");

/** Why this line is no spec; null = it may be one. */
export function specLineError(text: string): string | null {
  // In YAML a line of a longer spec would be a job of its own.
  if (!text.trimStart().startsWith("{")) return `is no spec in JSON${ONE_A_LINE}`;
  return text.trim() === "{" ? `has only the beginning of a spec${ONE_A_LINE}` : null;
}
