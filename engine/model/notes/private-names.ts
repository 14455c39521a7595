/**
 * Keeps the names of a job's files out of its stored detail, which every viewer can read (ADR-0133).
 *
 * The task host marks each name where it writes a message. When the task ends, it moves the marked
 * names to the report. The API puts them back for a caller that may list the files.
 */

export const HIDDEN_NAME = "(name hidden)";

/** Unicode reserves these two code points for a program's internal use. */
const MARKS = /[\uFDD0\uFDD1]/g;
/** Also the path in a system call's error, if it is inside a job's directory. */
const MARKED = /\uFDD0[^\uFDD1]*\uFDD1?|'\/proc\/self\/fd\/.*'/g;

export const privateName = (text: string): string => `\uFDD0${text.replace(MARKS, "?")}\uFDD1`;

export const withoutMarks = (text: string): string => text.replace(MARKS, "");

export const splitNames = (marked: string): { detail: string; names: readonly string[] } => ({
  detail: marked.replace(MARKED, HIDDEN_NAME),
  names: (marked.match(MARKED) ?? []).map(withoutMarks),
});

export function withNames(detail: string, names: readonly string[]): string {
  let position = 0;
  return detail.replaceAll(HIDDEN_NAME, () => names[position++] ?? HIDDEN_NAME);
}
