/**
 * The time of every file in the upload of a schedule or template, so that all checkouts have one
 * hash. A node replaces it with the time of unpacking, or a changed file would not look newer
 * than its last version. Stored uploads contain this value.
 */
export const UNDATED_MILLIS = 318_211_200_000; // 1980-02-01T00:00Z
