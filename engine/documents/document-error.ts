import { err, type Result } from "../lib/result.ts";

/** A mapping of a document, before its fields are checked. */
export type Fields = Readonly<Record<string, unknown>>;

/** An error in a document, worded for its author. */
export type DocumentError = {
  /** 1-based; 0 for the document as a whole. */
  readonly line: number;
  /** For a duplicate: the line of the first one. */
  readonly otherLine?: number;
  /** Completes a sentence that starts with "line 3" or the document's name. */
  readonly sentence: string;
  /** What to write instead; empty if the sentence already includes it. */
  readonly suggestion: string;
};

/** The values of a document. */
export type SpecDocument = {
  readonly value: unknown;
  /** A scalar as it was written: `3.10` is the number 3.1. Null: there is none at this path. */
  readonly written: Written;
  /** 1-based; 0 if unknown. */
  readonly lineOf: (path: readonly string[]) => number;
};

export type Written = (path: readonly string[]) => string | null;

/** The part of a document at `base`. */
export const writtenUnder =
  (written: Written, ...base: readonly string[]): Written =>
  (path) =>
    written([...base, ...path]);

export const DOCUMENT_BYTES_MAX = 256 * 1024;
export const DEPTH_MAX = 32;
export const TOO_DEEP = `is nested deeper than ${DEPTH_MAX} levels`;

export const lineAt = (text: string, offset: number): number =>
  text.slice(0, offset).split("\n").length;

export const errorAt = (
  { text, offset }: { readonly text: string; readonly offset: number },
  sentence: string,
  suggestion = "",
): Result<never, DocumentError> => err({ line: lineAt(text, offset), sentence, suggestion });

export const duplicateKey = (
  text: string,
  key: string,
  [first, second]: readonly [number, number],
): Result<never, DocumentError> =>
  err({
    line: lineAt(text, second),
    otherLine: lineAt(text, first),
    sentence: `has the duplicate key ${JSON.stringify(key)}`,
    suggestion: "",
  });

/** For example: line 3 has the duplicate key "run", first used on line 1 */
export function describeDocumentError({ line, otherLine, sentence }: DocumentError): string {
  const other = otherLine && otherLine !== line ? `, first used on line ${otherLine}` : "";
  return line === 0 ? sentence : `line ${line} ${sentence}${other}`;
}
