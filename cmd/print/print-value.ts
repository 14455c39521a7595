import type { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { outputFormat, printRecord } from "./print.ts";

/** Prints a bare value for pasting and scripts, or its record in machine-readable formats. */
export function printValue(
  word: string,
  data: object,
  at: { readonly invocation: Invocation; readonly world: World },
): void {
  const format = outputFormat(at.invocation);
  if (format === "table" || format === "wide") at.world.out(`${word}\n`);
  else printRecord({ fields: [], data, name: word }, at);
}
