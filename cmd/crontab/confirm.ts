import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { promptYesNo } from "../cli/input/prompt-yes-no.ts";
import { createWaitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext, World } from "../cli/world.ts";

/** A line of the crontab with its schedule's name, and a remark below it. */
export type ListedLine = {
  readonly name?: string;
  readonly text: string;
  readonly remark?: string;
};

/** Prints nothing if there are no rows. */
export function listLines(title: string, rows: readonly ListedLine[], world: World): void {
  if (rows.length === 0) return;
  const width = Math.max(...rows.map(({ name }) => (name === undefined ? 0 : name.length + 2)));
  const lines = rows.flatMap(({ name = "", text, remark }) => [
    `  ${name.padEnd(width)}${cleanLine(text)}`,
    ...(remark === undefined ? [] : [`  ${"".padEnd(width)}  ${cleanLine(remark)}`]),
  ]);
  world.err(`${title}\n${lines.join("\n")}\n`);
}

/** Throws unless the user agrees. */
export async function confirm({ args, world }: CommandContext): Promise<void> {
  if (args.yes) return;
  if (!world.inIsTerminal) {
    throw new UsageError("this changes your crontab, and needs your confirmation", "add --yes");
  }
  const agrees = await createWaitLimit(world.interrupted).within(promptYesNo("Continue?", world));
  if (agrees === null) throw new Interrupted("nothing was changed");
  if (!agrees) throw nlFailure("refused", "nothing was changed");
}
