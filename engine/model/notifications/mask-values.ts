/** Replaces values in a text with `***`. */
export type Mask = (text: string) => string;

type Range = readonly [start: number, end: number];

/** Marks where a text was cut, as `clip` does. The part of a value next to it is masked too. */
export const CUT = "…";

const MASKED = "***";
/** A shorter part of a value, such as the `}` of a JSON key file, matches too much other text. */
const PART_LENGTH_MIN = 3;

/** Each line of a value is masked separately, because a text may have only some of them. */
export function createMask(values: readonly string[]): Mask {
  const lines = [...new Set(values.flatMap(significantLines))];
  return (text) => {
    const ranges = lines.flatMap((line) => [...occurrences(text, line), ...cutParts(text, line)]);
    return replaceRanges(text, ranges);
  };
}

function significantLines(value: string): readonly string[] {
  const lines = value.split(/[\r\n]/).map((line) => line.trim());
  const long = lines.filter((line) => line.length >= PART_LENGTH_MIN);
  return long.length > 0 ? long : lines.filter((line) => line !== "");
}

function* occurrences(text: string, value: string): Generator<Range> {
  for (let at = text.indexOf(value); at >= 0; at = text.indexOf(value, at + 1)) {
    yield [at, at + value.length];
  }
}

/** The start of the value before a cut, and its end after one. */
function* cutParts(text: string, value: string): Generator<Range> {
  if (!text.includes(CUT)) return;
  let start = 0;
  for (const part of text.split(CUT)) {
    const end = start + part.length;
    for (let size = Math.min(part.length, value.length); size >= PART_LENGTH_MIN; size--) {
      if (start > 0 && value.endsWith(part.slice(0, size))) yield [start, start + size];
      if (end < text.length && value.startsWith(part.slice(-size))) yield [end - size, end];
    }
    start = end + CUT.length;
  }
}

/** Ranges that overlap are replaced as one. */
function replaceRanges(text: string, ranges: readonly Range[]): string {
  let result = "";
  let next = 0;
  for (const [start, end] of ranges.toSorted(([a], [b]) => a - b)) {
    if (start >= next) result += text.slice(next, start) + MASKED;
    next = Math.max(next, end);
  }
  return result + text.slice(next);
}
