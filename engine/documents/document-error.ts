import { err, type Result } from "../lib/result.ts";

/** What is wrong in a document, in the words of who wrote it. */
export type DocumentError = {
  /** From 1; 0: the document as a whole. */
  readonly line: number;
  /** Goes on after "line 3", or after the document's name. */
  readonly sentence: string;
  /** What to write instead; empty: the sentence says it. */
  readonly suggestion: string;
};

/** The values of a document. */
export type SpecDocument = {
  readonly value: unknown;
  /** A scalar as it was written: `3.10` is the number 3.1. Null: there is none at this path. */
  readonly written: Written;
  /** From 1; 0: not known. */
  readonly lineOf: (path: readonly string[]) => number;
};

export type Written = (path: readonly string[]) => string | null;

export const DEPTH_MAX = 32;
export const TOO_DEEP = `is nested deeper than ${DEPTH_MAX} levels`;

export const lineAt = (text: string, offset: number): number =>
  text.slice(0, offset).split("\n").length;

export const errorAt = (
  { text, offset }: { readonly text: string; readonly offset: number },
  sentence: string,
  suggestion = "",
): Result<never, DocumentError> => err({ line: lineAt(text, offset), sentence, suggestion });

/** "line 3 has the key "run" twice" */
export const describeDocumentError = ({ line, sentence }: DocumentError): string =>
  line === 0 ? sentence : `line ${line} ${sentence}`;
