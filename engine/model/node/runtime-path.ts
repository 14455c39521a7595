/**
 * Where a job whose command names it finds the runtime that nl is made of: the program Bun, by which
 * scripts in JavaScript run without an image. In the binary it answers as such with `BUN_BE_BUN=1`.
 */
export const RUNTIME_PATH = "/run/nl/bun";
