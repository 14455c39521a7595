/**
 * The path at which a job can run nl's own runtime, Bun, so that JavaScript needs no image. The nl
 * binary acts as Bun when `BUN_BE_BUN=1` is set.
 */
export const RUNTIME_PATH = "/run/nl/bun";
