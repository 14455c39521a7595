import { err, ok, type Result } from "../../lib/result.ts";
import { isVariableName } from "../../model/jobs/variable-name.ts";

type Inherit = (name: string) => string | undefined;

type Value = {
  readonly text: string;
  /** How many further lines the value spans. */
  readonly extraLines: number;
  /** What a shell or Compose would read differently; empty if nothing. */
  readonly doubt: string;
};

const QUOTED = /^(?:"((?:[^"\\]|\\[\s\S])*)"|"([^"\n]*)"|'([^']*)')(?:[ \t]+#.*|[ \t]*)(?=\n|$)/;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t" };
const REFERENCE = /(?<!\\)\$(?:[{(]|[A-Z_]{2})/;
const NOT_EXPANDED =
  "keeps its $ as written: nl does not expand variables; write it out, or use single quotes";

/**
 * The variables of an env file: `NAME=VALUE` literally, as `docker run --env-file` reads it, unless
 * the whole value is quoted; `NAME` alone for the caller's value; `#` for a comment. `onUnclear` gets
 * each value that a shell would read differently. No message has the value, which may be a password.
 */
export function parseEnvFile(
  text: string,
  own: Inherit,
  onUnclear: (message: string) => void = () => {},
): Result<Readonly<Record<string, string>>, string> {
  const variables: [string, string | undefined][] = [];
  const lines = text.split(/\r\n?|\n/);
  for (let at = 0; at < lines.length; at++) {
    const line = (lines[at] ?? "").trimStart().replace(/^export\s+(?=\S)/, "");
    if (/^(?:#|$)/.test(line)) continue;
    const read = readVariable(line, lines.slice(at + 1));
    if (!read.ok) return err(`line ${at + 1}: ${read.error}`);
    const [name, value] = read.value;
    variables.push([name, value === null ? own(name) : value.text]);
    if (value?.doubt) onUnclear(`line ${at + 1}: ${name} ${value.doubt}`);
    at += value?.extraLines ?? 0;
  }
  return ok(Object.fromEntries(variables.filter(isSet)));
}

const isSet = (entry: [string, string | undefined]): entry is [string, string] =>
  entry[1] !== undefined;

function readVariable(
  line: string,
  following: readonly string[],
): Result<[string, Value | null], string> {
  const equals = line.indexOf("=");
  const name = equals === -1 ? line.trim() : line.slice(0, equals);
  const value = equals === -1 ? null : readValue(line.slice(equals + 1), following);
  if (!`${name}${value?.text}`.isWellFormed()) {
    return err("has a byte that is not UTF-8: save the file as UTF-8");
  }
  return isName(name) ? ok([name, value]) : err(notName(name));
}

function readValue(written: string, following: readonly string[]): Value {
  const match = /^["']/.test(written) ? QUOTED.exec([written, ...following].join("\n")) : null;
  if (match === null) return { text: written, extraLines: 0, doubt: doubtAbout(written) };
  const [whole, escaped, path, single] = match;
  const extraLines = whole.split("\n").length - 1;
  const text = single ?? path ?? withoutEscapes(escaped ?? "");
  return { text, extraLines, doubt: REFERENCE.test(escaped ?? "") ? NOT_EXPANDED : "" };
}

/** A Windows path, or text with other escapes such as a regular expression, stays as written. */
function withoutEscapes(text: string): string {
  const isLiteral = /^[A-Z]:\\[^\\]/i.test(text) || !/^(?:[^\\]|\\[nrt"$\\])*$/.test(text);
  if (isLiteral) return text;
  return text.replace(/\\(.)/g, (_, character: string) => ESCAPES[character] ?? character);
}

function doubtAbout(unquoted: string): string {
  if (/^\s*["'\u2018\u201c]/.test(unquoted)) {
    return "keeps its quotes: only straight quotes around the whole value are removed";
  }
  if (/\s#/.test(unquoted)) return "includes the text after #: quote the value to end it earlier";
  if (/^\s|\s$/.test(unquoted)) return "starts or ends with a space: remove it, or quote the value";
  return REFERENCE.test(unquoted) ? NOT_EXPANDED : "";
}

function notName(text: string): string {
  const hint = isName(text.trim()) ? ": remove the spaces around =" : "";
  return `"${text.slice(0, 40)}" is not a variable name${hint}`;
}

/** Whitespace comes from lines written for a shell. Docker also rejects it. */
const isName = (text: string): boolean => isVariableName(text) && !/\s/.test(text);
