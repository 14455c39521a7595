import { type ArgsDef, type ParsedArgs, parseArgs } from "citty";
import { assert } from "../../engine/lib/assert.ts";
import { checkFlags } from "./check-flags.ts";
import type { NlCommand } from "./command.ts";
import { type FlagValue, Invocation } from "./invocation.ts";
import { UsageError } from "./usage-error.ts";

/** Has citty produce the values of a command's flags and its positional arguments (ADR-0095). */
export function parseArguments(leaf: NlCommand, words: readonly string[]): Invocation {
  const { own, occurrences, command } = checkFlags(leaf, words);
  // A copy, because citty appends to the arrays of aliases, which commands share.
  const args: ArgsDef = structuredClone(
    Object.fromEntries(Object.entries(leaf.args).filter(([name]) => occurrences.has(name))),
  );
  const parsed = parseArgs(own, args);
  const flags = new Map<string, FlagValue>();
  for (const [name, given] of occurrences) {
    // citty keeps only the last value of a flag, so it reads each repetition separately.
    const results = given.length === 1 ? [parsed] : given.map((one) => parseArgs(one, args));
    flags.set(name, flagValue(leaf, name, results));
  }
  return new Invocation({ flags, positionals: parsed._, command });
}

function flagValue(leaf: NlCommand, name: string, results: readonly ParsedArgs[]): FlagValue {
  const values = results.map((result) => result[name]);
  const [first] = values;
  assert(first !== undefined, "citty parses every flag that was checked");
  if (leaf.strict.repeat.includes(name)) return values.map(String);
  if (values.every((value) => value === first)) return first;
  throw new UsageError(`--${name} is given twice, with different values`);
}
