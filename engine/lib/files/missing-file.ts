export const isMissing = (thrown: unknown): boolean =>
  thrown instanceof Error && "code" in thrown && thrown.code === "ENOENT";

/** For `catch`: a missing file gives null, and any other error is thrown again. */
export function ignoreMissing(thrown: unknown): null {
  if (isMissing(thrown)) return null;
  throw thrown;
}

/** Null if a file that `work` needs is missing. */
export function unlessMissing<T>(work: () => T): T | null {
  try {
    return work();
  } catch (thrown) {
    return ignoreMissing(thrown);
  }
}
