/** Helpers for JSON Lines input, which has one job spec per line. */

const ONE_A_LINE = "; write one spec per line (jq -c '.[]' FILE converts a JSON array)";

/** True for blank lines, comments, and the brackets of a JSON array with one spec per line. */
export const isBetweenSpecs = (text: string): boolean => /^\s*(?:$|#|\/\/|[[\]],?\s*$)/.test(text);

/** Lines copied from a JSON array still end with a comma. */
export const withoutComma = (text: string): string => text.replace(/(?<=\}),\s*$/, "");

/** Why this line cannot be a spec; null if it may be one. */
export function specLineError(text: string): string | null {
  // If YAML were accepted, each line of a multi-line spec would become a separate job.
  if (!text.trimStart().startsWith("{")) return `is not a JSON job spec${ONE_A_LINE}`;
  if (text.includes("}\r{")) {
    return "has several specs with carriage returns between them; convert them with tr '\\r' '\\n'";
  }
  return text.trim() === "{" ? `is an incomplete job spec${ONE_A_LINE}` : null;
}
