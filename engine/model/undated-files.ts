/**
 * The time of every file in the upload of a schedule or template, so that all checkouts have one
 * hash. A node replaces it with the time of unpacking, or a changed file would not look newer
 * than its last version. Stored uploads contain this value.
 */
export const UNDATED_MILLIS = Date.UTC(1980, 1, 1);
