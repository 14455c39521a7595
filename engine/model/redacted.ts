/** The placeholder for a value that only its owner may see. */
export const REDACTED = "(hidden)";
