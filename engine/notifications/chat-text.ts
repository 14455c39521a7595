import { cleanLine, cleanText, clip } from "../lib/text/clean-text.ts";
import type { Summary } from "./report.ts";

const LINE_LENGTH_MAX = 400;
const FENCE = "```";
const OMITTED = "…";

type Layout = {
  /** In UTF-16 code units, which no service counts as fewer than characters. */
  readonly lengthMax: number;
  /** The service's own escaping, applied last. */
  readonly escape?: (text: string) => string;
};

/** A summary that contains no mention or markup, and fits the layout together with its URL. */
export function fitSummary(summary: Summary, layout: Layout): Summary {
  const { escape: escaped = (text) => text } = layout;
  const { url } = summary;
  const budget = layout.lengthMax - url.length - 2 * (FENCE.length + OMITTED.length + 2);
  const output = summary.excerpt === "" ? [] : summary.excerpt.split("\n");
  const newestFirst = output.reverse().map((line) => escaped(inertCode(line)));
  const excerpt = fitLines(newestFirst, budget / 2)
    .reverse()
    .join("\n");
  const lines = summary.lines.map((line) => escaped(inertLine(line)));
  return { lines: fitLines(lines, budget - excerpt.length), excerpt, url };
}

/** The text for services that display Markdown or a dialect of it. */
export function chatText(summary: Summary, layout: Layout): string {
  const { lines, excerpt, url } = fitSummary(summary, layout);
  return [...lines, ...(excerpt === "" ? [] : [FENCE, excerpt, FENCE]), url].join("\n");
}

function fitLines(lines: readonly string[], budget: number): string[] {
  const kept: string[] = [];
  let left = budget;
  for (const line of lines) {
    left -= line.length + 1;
    if (left < 0) return [...kept, OMITTED];
    kept.push(line);
  }
  return kept;
}

const LOOKALIKES: Readonly<Record<string, string>> = { "*": "∗", "~": "∼", _: "＿" };

/** `@here`, `[text](url)`, `&#64;`, `#channel`, `||spoiler||`, `:emoji:` and `{{DATE()}}`. */
const SEQUENCE_STARTS = /@|\](?=\s*[(:])|&(?=#?\w+;)|#(?=\w)|\|(?=\|)|:(?=[a-z][\w+-]*:)|\{(?=\{)/g;

/**
 * Slack and Google Chat have no escape for emphasis, and the plain JSON may reach any service, so
 * backslashes are no option. A zero-width space breaks a sequence, and a similar character replaces
 * a delimiter. An underscore within a word is no delimiter.
 */
const inertLine = (line: string): string =>
  clip(cleanLine(line), LINE_LENGTH_MAX)
    .replaceAll(/[<>`]/g, "'")
    .replaceAll(/[*~]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu, (one) => LOOKALIKES[one] ?? "")
    .replaceAll(SEQUENCE_STARTS, "$&\u200b");

/** Within a code block only its end and, in some services, mentions are interpreted. */
const inertCode = (line: string): string =>
  clip(cleanText(line), LINE_LENGTH_MAX)
    .replaceAll("`", "'")
    .replaceAll("<", "‹")
    .replaceAll(">", "›")
    .replaceAll(/@|\{(?=\{)/g, "$&\u200b");
