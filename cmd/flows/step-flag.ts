import type { Invocation } from "../cli/invocation.ts";
import { UsageError } from "../cli/usage-error.ts";

/** The steps that a flag names. An empty name, as from an unset variable, would select all steps. */
export function stepFlag(invocation: Invocation, flag: "from-step" | "only"): readonly string[] {
  const repeated = invocation.list(flag);
  const names = repeated.length > 0 ? repeated : [invocation.text(flag) ?? []].flat();
  if (names.includes("")) throw new UsageError(`--${flag} needs the name of a step`);
  return names;
}
