import { isMapping } from "../../lib/collections/is-mapping.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { tryParseJson } from "../../lib/text/try-parse-json.ts";

/** The fields of a line of a node's log. Other text, such as that of a crash, is its `message`. */
export function logLineFields(line: string): Readonly<Record<string, unknown>> {
  const fields = tryParseJson(line);
  return isMapping(fields) && typeof fields["message"] === "string" ? fields : { message: line };
}

/** A line of a node's log for people: time, level, message and `name=value` pairs. */
export function logLineText(line: string): string {
  const { at, level, message, ...others } = logLineFields(line);
  if (typeof at !== "string" || typeof level !== "string") return cleanLine(line);
  const pairs = Object.entries(others).map(([name, value]) => {
    const isWord = typeof value === "string" && /^[\w.:/@,+-]+$/.test(value);
    return `${name}=${isWord ? value : JSON.stringify(value)}`;
  });
  return cleanLine([at, level.toUpperCase().padEnd(5), message, ...pairs].join(" "));
}
