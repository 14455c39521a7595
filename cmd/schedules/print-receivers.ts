import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { CommandContext } from "../cli/world.ts";
import { isForPeople, outputFormat } from "../print/print.ts";

type Changed = {
  readonly name: string;
  readonly change: string;
  readonly fields: readonly string[];
  /** From the preview of the change. Absent if the owner has chosen nobody, or is another user. */
  readonly receivers?: readonly string[] | undefined;
};

const NAMED_MAX = 5;
const DECIDING_FIELD = /^owner$|\.(?:notify|mailto|here|machine)$/;
const NOBODY = "nobody; to set a receiver: nl notify default RECEIVER";

/** Prints who gets the failures of the new schedules, and of those whose change can decide that. */
export function printReceivers(
  schedules: readonly Changed[],
  { args, world }: CommandContext,
): void {
  if (!isForPeople(outputFormat(args))) return;
  const names = new Map<string, string[]>();
  for (const { name, receivers } of schedules.filter(mayHaveNewReceivers)) {
    if (receivers) names.getOrInsert(receivers.join(", ") || NOBODY, []).push(name);
  }
  for (const [receivers, some] of names) {
    const more = some.length > NAMED_MAX ? ` and ${some.length - NAMED_MAX} more` : "";
    const subject = `failures of ${some.slice(0, NAMED_MAX).join(", ")}${more}`;
    world.err(`nl: ${cleanLine(`${subject} are reported to ${receivers}`)}\n`);
  }
}

const mayHaveNewReceivers = ({ change, fields }: Changed): boolean =>
  change === "created" || fields.some((field) => DECIDING_FIELD.test(field));
