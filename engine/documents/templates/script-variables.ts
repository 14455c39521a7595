import { mapping } from "../flows/each-job.ts";
import type { Values } from "./parameter-values.ts";
import { MODIFIED } from "./placeholder.ts";
import { type Placeholders, ShellScanner } from "./shell-scanner.ts";

/** Decides whether `${name:-word}` in a script means a parameter or a variable of the same name. */

const NO_PLACEHOLDERS: Placeholders = { isParameter: () => false, isFreeText: () => false };

/** Code after one of these can run again, or later than the code below it. */
const REPEATS = /\b(?:while|until|do|function|trap)\b|\(\)/;

const PLAIN_WORD = /[\w.,:/@+=-]*(?=\})/y;

/** The variables that a job's `env` and `secrets` set. */
export function jobVariables({ env, secrets }: Readonly<Record<string, unknown>>): Set<string> {
  const listed: readonly unknown[] = Array.isArray(secrets) ? secrets : [];
  const fromSecrets = listed.flatMap((secret) => String(secret).split(":").slice(1));
  return new Set([...Object.keys(mapping(env)), ...fromSecrets]);
}

/**
 * The parameters whose values change the result of a modifier in the script. The others are left
 * to the shell, which treats them as unset and applies its own rules to the default word.
 */
export function modifiedParameters(script: string, values: Values): readonly string[] {
  const names = new Set<string>();
  for (const { 0: start, 2: name = "", 3: operator = "", index } of script.matchAll(MODIFIED)) {
    const value = values.get(name);
    if (value === undefined || value === "") continue;
    PLAIN_WORD.lastIndex = index + start.length;
    const isDefault = /^:?[-=]$/.test(operator) && PLAIN_WORD.exec(script)?.[0] === value;
    if (!isDefault) names.add(name);
  }
  return [...names];
}

/**
 * For each parameter, the offset from which its name belongs to a variable of the script. In
 * `x=${x:-y}` that is the end of the assignment.
 */
export function parameterScopes(script: string, names: readonly string[]): Map<string, number> {
  if (names.length === 0) return new Map();
  const { assignments } = scanScript(script);
  const repeatsAt = REPEATS.exec(script)?.index ?? script.length;
  return new Map(
    names.map((name) => {
      const assignedAt = assignments.get(name);
      return [name, assignedAt === undefined ? script.length : Math.min(assignedAt, repeatsAt)];
    }),
  );
}

/** Scans a script as the shell would read it without parameters. */
export const scanScript = (script: string): ShellScanner =>
  new ShellScanner(script, NO_PLACEHOLDERS);
