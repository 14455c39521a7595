import type { FormatArgs } from "../cli/args.ts";
import type { CommandContext } from "../cli/world.ts";
import { outputFormat, printRecord } from "./print.ts";

/** Prints a bare value for pasting and scripts, or its record in machine-readable formats. */
export function printValue(word: string, data: object, at: CommandContext<FormatArgs>): void {
  const format = outputFormat(at.args);
  if (format === "table" || format === "wide") at.world.out(`${word}\n`);
  else printRecord({ fields: [], data, name: word }, at);
}
