/**
 * The notes in an attempt's `detail` that record artifacts which existed but were not kept. They are
 * parsed, unlike other messages, because they are the only record that every release has written.
 */

const OMISSION = /(?:^|; )artifacts: (\d+ (?:skipped|left out)|cannot save|they cannot be kept)/;

/** Begins the detail of an attempt that is not retried. Apply reads it, so it must never change. */
export const OVER_LIMIT_DETAIL = "the command exited with 0, but its artifacts exceed a limit";

export const skippedNote = (count: number, cause: string): string =>
  `artifacts: ${count} skipped: ${cause}`;

export const unsavedNote = (cause: string): string => `artifacts: cannot save them: ${cause}`;

/** The note about omitted artifacts in an attempt's detail. Null if all were kept. */
export function omissionNote(detail: string): string | null {
  const match = OMISSION.exec(detail);
  if (match === null) return null;
  return (
    detail
      .slice(match.index)
      .split("; ")
      .find((note) => note !== "") ?? null
  );
}
