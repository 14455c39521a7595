import { EVENT_ID, type Event, parseEvents, YAMLException } from "js-yaml";
import { err, ok, type Result } from "../../lib/result.ts";
import { DEPTH_MAX } from "../document-error.ts";

/** The offsets of the events refer to `text`, which has the lines of the document. */
export type Parsed = { readonly text: string; readonly events: readonly Event[] };

/** `reason` is the parser's message. */
export type ParseError = {
  readonly text: string;
  readonly offset: number;
  readonly reason: string;
};

export const UNDERINDENTED = "deficient indentation";

/** The parser also counts a scalar as a level, and a node that it first tries as a key. */
const OPTIONS = { maxDepth: DEPTH_MAX + 2 };

const CONTROL = /(?![\t\n\r])[\p{Cc}\uFFFE\uFFFF]/gu;
const LAST_BRACKET = /(?<=\n *)[\]}](?=[ \t]*(?:[#\r\n]|$))/g;

/**
 * Parses YAML, and also accepts a closing bracket in the column of its key, as in JSON. The
 * specification requires one more space there, so it is added, except inside scalars.
 */
export function parseYaml(text: string): Result<Parsed, ParseError> {
  const strict = parse(text);
  if (strict.ok || strict.error.reason !== UNDERINDENTED) return strict;
  const indented = parse(text.replace(LAST_BRACKET, " $&"));
  if (!indented.ok) return indented;
  const syntax = syntaxOf(indented.value);
  let added = 0;
  return parse(
    text.replace(LAST_BRACKET, (bracket, offset: number) => {
      added += 1;
      return syntax[offset + added] === bracket ? ` ${bracket}` : bracket;
    }),
  );
}

/** The text with spaces instead of its scalars and comments. */
export function syntaxOf({ text, events }: Parsed): string {
  let syntax = "";
  for (const event of events) {
    if (event.type !== EVENT_ID.SCALAR || event.valueStart < 0) continue;
    syntax += text.slice(syntax.length, event.valueStart);
    syntax += " ".repeat(event.valueEnd - event.valueStart);
  }
  syntax += text.slice(syntax.length);
  return syntax.replace(/#[^\n]*/g, (comment) => " ".repeat(comment.length));
}

/**
 * The parser rejects control characters, and a tab on a line with brackets, so it gets a copy
 * without them. Values are read from the text itself.
 */
function parse(text: string): Result<Parsed, ParseError> {
  const spaced = text.includes("\t")
    ? text.replace(/(?:-\t+[[{]|[^\s-]).*/g, (line) => line.replaceAll("\t", " "))
    : text;
  try {
    return ok({ text, events: parseEvents(spaced.replace(CONTROL, "\uFFFD"), OPTIONS) });
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    return err({ text, offset: error.mark?.position ?? 0, reason: error.reason });
  }
}
