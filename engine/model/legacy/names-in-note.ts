import { listedNames } from "../files/file-report.ts";

/** The notes on the matches of an attempt. Without a report, they are parsed: never reword one. */
export const NOTE_STARTS = {
  unwritten: "this attempt did not write ",
  touched: "not kept, because size and modification time are unchanged: ",
  older: "not kept, because older than the job: ",
  link: "not followed, because no pattern names the link: ",
  resumed: "kept from an earlier attempt: ",
  /** Any job can have this note, which lists patterns. */
  unmatched: "no files match ",
} as const;

export type HereNoteKind = keyof typeof NOTE_STARTS;

/** `names` are the first of `count`. */
export const hereNote = (kind: HereNoteKind, names: readonly string[], count: number): string =>
  `artifacts: ${NOTE_STARTS[kind]}${listedNames({ names, count })}`;

/** The list of names in that note of a detail, if it has one. */
export function namesInNote(detail: string, kind: HereNoteKind): string | undefined {
  const start = `artifacts: ${NOTE_STARTS[kind]}`;
  return detail
    .split("; ")
    .find((note) => note.startsWith(start))
    ?.slice(start.length);
}
