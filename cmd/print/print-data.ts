import type { FormatArgs } from "../cli/args.ts";
import type { CommandContext } from "../cli/world.ts";
import { type Format, outputFormat } from "./print.ts";
import { yamlText } from "./yaml-text.ts";

/** Prints one full record in a machine-readable format; `ids` are what `-o name` prints. */
export function printData(
  data: object | null,
  ids: readonly string[],
  { args, world }: CommandContext<FormatArgs>,
): void {
  const format: Format = outputFormat(args);
  if (format === "jsonl") world.out(`${JSON.stringify(data)}\n`);
  else if (format === "name") world.out(ids.map((id) => `${id}\n`).join(""));
  else if (format === "yaml") world.out(yamlText(data));
  else world.out(`${JSON.stringify(data, null, 2)}\n`);
}
