import { mapping } from "../flows/each-job.ts";
import type { Values } from "./parameter-values.ts";
import { MODIFIED } from "./placeholder.ts";
import { type Placeholders, ShellScanner } from "./shell-scanner.ts";

/** Decides whether `${name:-word}` in a script means a parameter or a variable of the same name. */

const NO_PLACEHOLDERS: Placeholders = { isParameter: () => false, isFreeText: () => false };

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
 * A name means the parameter until the script sets it: in `x=${x:-y}`, up to the end of the
 * assignment. Code that can run again or later may see the variable wherever it is.
 */
export function parameterScope(
  script: string,
  names: readonly string[],
): (name: string, offset: number) => boolean {
  if (names.length === 0) return () => false;
  const { assignments, repeated } = scanScript(script);
  const parameters = new Set(names);
  return (name, offset) => {
    if (!parameters.has(name)) return false;
    const assignedAt = assignments.get(name);
    return assignedAt === undefined || (offset < assignedAt && !repeated.includes(offset));
  };
}

/** Scans a script as the shell would read it without parameters. */
export const scanScript = (script: string): ShellScanner =>
  new ShellScanner(script, NO_PLACEHOLDERS);
