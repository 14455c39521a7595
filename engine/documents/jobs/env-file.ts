import { err, ok, type Result } from "../../lib/result.ts";
import { isVariableName } from "../../model/variable-name.ts";

type Inherit = (name: string) => string | undefined;

/**
 * The variables of an env file, as `docker run --env-file` reads it: `NAME=VALUE` literally, `NAME`
 * alone for the caller's value, `#` for a comment. The error names the line.
 */
export function parseEnvFile(
  text: string,
  own: Inherit,
): Result<Readonly<Record<string, string>>, string> {
  const variables: [string, string][] = [];
  const lines = text.replace(/^\uFEFF/, "").split(/\r\n?|\n/);
  for (const [at, line] of lines.entries()) {
    const content = line.trimStart();
    if (content === "" || content.startsWith("#")) continue;
    const read = readLine(content, own);
    if (!read.ok) return err(`line ${at + 1}: ${read.error}`);
    const [name, value] = read.value;
    if (value !== undefined) variables.push([name, value]);
  }
  return ok(Object.fromEntries(variables));
}

function readLine(line: string, own: Inherit): Result<[string, string | undefined], string> {
  if (!line.isWellFormed()) return err("has a byte that is not UTF-8: save the file as UTF-8");
  const equals = line.indexOf("=");
  const name = equals === -1 ? line.trim() : line.slice(0, equals);
  if (!isName(name)) return err(notName(name));
  return ok([name, equals === -1 ? own(name) : line.slice(equals + 1)]);
}

function notName(text: string): string {
  const hint = text.startsWith("export ") ? ': leave out "export"' : "";
  return `"${text.slice(0, 40)}" is not a variable name${hint}`;
}

/** Whitespace comes from lines written for a shell. Docker also rejects it. */
const isName = (text: string): boolean => isVariableName(text) && !/\s/.test(text);
