import { UsageError } from "../cli/usage-error.ts";

/** The steps that a flag names. An empty name, as from an unset variable, would select all steps. */
export function stepFlag(flag: string, given: string | readonly string[] = []): readonly string[] {
  const names = [given].flat();
  if (names.includes("")) throw new UsageError(`--${flag} needs the name of a step`);
  return names;
}
