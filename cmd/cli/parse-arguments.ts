import { type ArgsDef, type ParsedArgs, parseArgs } from "citty";
import { assert } from "../../engine/lib/assert.ts";
import { type Args, type FlagValue, integerValue } from "./args.ts";
import { checkFlags } from "./check-flags.ts";
import type { NlCommand } from "./command.ts";
import { UsageError } from "./usage-error.ts";

/** Has citty produce the values of a command's flags and its positional arguments (ADR-0095). */
export function parseArguments<D>(leaf: NlCommand<D>, words: readonly string[]): Args<D> {
  const { own, occurrences, command } = checkFlags(leaf, words);
  // A copy, because citty appends to the arrays of aliases, which commands share.
  const declared: ArgsDef = structuredClone(
    Object.fromEntries(Object.entries(leaf.args).filter(([name]) => occurrences.has(name))),
  );
  const parsed = parseArgs(own, declared);
  const values = [...occurrences].map(([name, given]) => {
    // citty keeps only the last value of a flag, so it reads each repetition separately.
    const results = given.length === 1 ? [parsed] : given.map((one) => parseArgs(one, declared));
    const { repeats = false, range } = leaf.args[name] ?? {};
    const value = flagValue(name, results, repeats);
    // Help is shown whatever the values are.
    const isNumber = range !== undefined && !parsed["help"];
    return [name, isNumber ? integerValue(name, String(value), range) : value];
  });
  return { ...Object.fromEntries(values), positionals: parsed._, jobCommand: command };
}

function flagValue(name: string, results: readonly ParsedArgs[], repeats: boolean): FlagValue {
  const values = results.map((result) => result[name]);
  const [first] = values;
  assert(first !== undefined, "citty parses every flag that was checked");
  if (repeats) return values.map(String);
  if (values.every((value) => value === first)) return first;
  throw new UsageError(`--${name} is given twice, with different values`);
}
