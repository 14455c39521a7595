/** The age of a response whose staleness is unknown. It exceeds any real age. */
export const UNKNOWN_AGE_MILLIS = Number.MAX_SAFE_INTEGER;
