/** A copy of a blob is missing or does not match its hash, although its holder responds. */
export class BadCopyError extends Error {}
