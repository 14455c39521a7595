import { nearest } from "../../lib/text/nearest.ts";

/** A validation error: the field, one sentence, and an optional suggestion. */
export type SpecError = {
  /** As the user writes it, for example `resources.memory`; empty = the document as a whole. */
  readonly field: string;
  readonly message: string;
  readonly suggestion: string;
};

export const specError = (field: string, message: string, suggestion = ""): SpecError => ({
  field,
  message,
  suggestion,
});

/** The error for a field that accepts only certain values. */
export function notOneOf(field: string, words: readonly string[], input: unknown): SpecError {
  const close = typeof input === "string" ? nearest(input, words) : null;
  const suggestion = close === null ? "" : `did you mean ${close}?`;
  const sentence = `must be one of ${words.filter(Boolean).join(", ")}`;
  return specError(field, sentence, suggestion);
}
