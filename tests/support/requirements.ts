/**
 * A tool or privilege that a test needs. `scripts/test` lists the missing ones in NL_TEST_MISSING,
 * and only then are their tests skipped (in CI that is a failure). Run by hand, a test assumes that
 * everything is installed.
 */
export type Requirement =
  | "docker"
  | "registry"
  | "bubblewrap"
  | "tmux"
  | "strace"
  | "chromium"
  | "prometheus"
  | "pasta"
  | "root";

const missing = new Set((process.env["NL_TEST_MISSING"] ?? "").split(",").filter(Boolean));

export const isMissing = (...needed: readonly Requirement[]): boolean =>
  needed.some((requirement) => missing.has(requirement));
