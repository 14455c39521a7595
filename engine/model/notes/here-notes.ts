import { cleanLine } from "../../lib/clean-text.ts";

/** The notes of an attempt on the matches in its `here` directory. Apply reads them: never reword one. */
const STARTS = {
  unwritten: "this attempt did not write ",
  touched: "not kept, because size and modification time are unchanged: ",
  older: "not kept, because older than the job: ",
  link: "not followed, because no pattern names the link: ",
  resumed: "kept from an earlier attempt: ",
  /** Any job can have this note, which lists patterns. */
  unmatched: "no files match ",
} as const;

export type HereNoteKind = keyof typeof STARTS;

export const HERE_NAMES_MAX = 4;
const NAME_LENGTH_MAX = 48;

/** `names` are the first of `count`. */
export function hereNote(kind: HereNoteKind, names: readonly string[], count: number): string {
  const listed = names.slice(0, HERE_NAMES_MAX).map(shortName);
  const more = count > listed.length ? ` and ${count - listed.length} more` : "";
  return `artifacts: ${STARTS[kind]}${listed.join(", ")}${more}`;
}

/** The list of names in that note of a detail, if it has one. */
export function namesInNote(detail: string, kind: HereNoteKind): string | undefined {
  const start = `artifacts: ${STARTS[kind]}`;
  return detail
    .split("; ")
    .find((note) => note.startsWith(start))
    ?.slice(start.length);
}

/** A semicolon would begin another note. */
function shortName(name: string): string {
  const text = cleanLine(name).replaceAll(";", "?");
  return text.length > NAME_LENGTH_MAX ? `…${text.slice(-NAME_LENGTH_MAX).toWellFormed()}` : text;
}
