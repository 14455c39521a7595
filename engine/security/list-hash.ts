/**
 * The `upload` of a spec whose directory is divided into these archives. Blobs are named by another
 * hash function, so no user can send bytes under the name of a list, and claim its archives that way.
 */
export const listHash = (archives: readonly string[]): string =>
  Bun.SHA512_256.hash(archives.join("\n"), "hex");
