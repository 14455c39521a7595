/** The age of an answer about which nobody knows how old it is: more than any other. */
export const UNKNOWN_AGE_MILLIS = Number.MAX_SAFE_INTEGER;
