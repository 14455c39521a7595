/** The release whose state machine applies the levels below `OLDEST_LEVEL`, and the Bun that it pins. */
export const FROZEN_RELEASE = {
  version: "1.6.0",
  commit: "bc66d7c2679f792a13587b685937919e7433b526",
  bunVersion: "1.4.5",
} as const;

/** False in a shallow clone, and in an archive of the source. */
export const hasFrozenCommit = (): boolean =>
  Bun.which("git") !== null &&
  Bun.spawnSync(["git", "cat-file", "-e", `${FROZEN_RELEASE.commit}^{commit}`], {
    cwd: import.meta.dir,
  }).success;
