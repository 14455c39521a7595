import { useMemo, useState } from "react";
import { hasText } from "../../view/logs/output-text.ts";

export type Finder = {
  readonly wanted: string;
  /** Indexes of the matching lines, ignoring case. */
  readonly found: readonly number[];
  /** The current match, or -1 if none. */
  readonly at: number;
  readonly search: (text: string) => void;
  /** The position of the next match, wrapping around. */
  readonly next: (step: 1 | -1) => number | undefined;
};

/** Searches all lines. The browser's own search would only see the rendered ones. */
export function useFinder(lines: readonly string[], first: number): Finder {
  const [wanted, search] = useState("");
  // Counted from the first line ever read, so it stays valid when old lines are dropped.
  const [line, setLine] = useState(-1);
  const found = useMemo(() => matchingLines(lines, wanted.toLowerCase()), [lines, wanted]);
  const at = found.indexOf(line - first);
  return {
    wanted,
    found,
    at,
    search(text) {
      search(text);
      setLine(-1);
    },
    next(step) {
      const from = at < 0 && step < 0 ? 0 : at;
      const lineIndex = found.at((from + step) % found.length);
      if (lineIndex !== undefined) setLine(first + lineIndex);
      return lineIndex;
    },
  };
}

const matchingLines = (lines: readonly string[], wanted: string): readonly number[] =>
  wanted === "" ? [] : lines.flatMap((line, at) => (hasText(line, wanted) ? [at] : []));
