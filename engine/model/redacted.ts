/** Stands where a value is that only its owner may see. */
export const REDACTED = "(hidden)";
