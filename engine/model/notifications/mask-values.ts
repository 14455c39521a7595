import { passwordsIn } from "../secrets/passwords-in.ts";
import { MASK, MASKED_BYTES_MIN, quotedForms } from "../secrets/secret-spellings.ts";
import { WordMatcher } from "./word-matcher.ts";

/** Replaces values in a text with `***`. */
export type Mask = (text: string) => string;

/** Marks where a text was cut, as `clip` does. The part of a value next to it is masked too. */
export const CUT = "…";

/** A shorter part of a value, such as the `}` of a JSON key file, matches too much other text. */
const PART_LENGTH_MIN = 3;

/**
 * Each line of a value is masked separately, because a text may have only some of them. Creating the
 * mask takes time in proportion to the values, and using it in proportion to the text.
 */
export function createMask(values: readonly string[]): Mask {
  const passwords = values.flatMap(passwordsIn).filter(({ length }) => length >= MASKED_BYTES_MIN);
  const plain = [...values, ...passwords].flatMap(significantLines);
  const lines = [...new Set(plain.flatMap((line) => [line, ...quotedForms(line)]))];
  const forward = new WordMatcher(lines);
  let backward: WordMatcher | undefined;
  return (text) => {
    // For each position, the end of the longest range that starts there.
    const ends = new Uint32Array(text.length);
    const hide = (start: number, length: number): void => {
      ends[start] = Math.max(ends[start] ?? 0, start + length);
    };
    forward.search(text, (end, { word, prefix }) => {
      if (word > 0) hide(end - word, word);
      if (prefix >= PART_LENGTH_MIN && text[end] === CUT) hide(end - prefix, prefix);
    });
    if (text.includes(CUT)) {
      backward ??= new WordMatcher(lines.map(reversed));
      backward.search(reversed(text), (end, { prefix }) => {
        const start = text.length - end;
        if (prefix >= PART_LENGTH_MIN && text[start - 1] === CUT) hide(start, prefix);
      });
    }
    return replaceRanges(text, ends);
  };
}

function significantLines(value: string): readonly string[] {
  const lines = value.split(/[\r\n]/).map((line) => line.trim());
  const long = lines.filter((line) => line.length >= PART_LENGTH_MIN);
  return long.length > 0 ? long : lines.filter((line) => line !== "");
}

/** By code unit, so that positions correspond. */
const reversed = (text: string): string => text.split("").reverse().join("");

/** Ranges that overlap are replaced as one. */
function replaceRanges(text: string, ends: Uint32Array): string {
  let result = "";
  let next = 0;
  ends.forEach((end, start) => {
    if (end > 0 && start >= next) result += text.slice(next, start) + MASK;
    next = Math.max(next, end);
  });
  return result + text.slice(next);
}
