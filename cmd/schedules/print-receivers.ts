import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { CommandContext } from "../cli/world.ts";
import { isForPeople, outputFormat } from "../print/print.ts";

type Changed = {
  readonly name: string;
  readonly change: string;
  readonly fields: readonly string[];
};

const NAMED_MAX = 5;
const READS_AT_ONCE = 50;
const DECIDING_FIELD = /^owner$|\.(?:notify|mailto|here|machine)$/;
const NOBODY = "nobody; to set a receiver: nl notify default RECEIVER";

/** Prints who gets the failures of the new schedules, and of those whose change can decide that. */
export async function printReceivers(
  client: Pick<Client, "getScheduleHistory">,
  schedules: readonly Changed[],
  { args, world }: CommandContext,
): Promise<void> {
  if (!isForPeople(outputFormat(args))) return;
  const names = new Map<string, string[]>();
  const wanted = schedules.filter(mayHaveNewReceivers);
  const read = async ({ name }: Changed) => {
    // The change has succeeded, even if this read does not.
    const found = await client.getScheduleHistory(name, { limit: 1, before: 0 });
    return {
      name,
      receivers: found.ok ? found.value.schedule?.failureReceivers?.names : undefined,
    };
  };
  for (let at = 0; at < wanted.length; at += READS_AT_ONCE) {
    for (const { name, receivers } of await Promise.all(
      wanted.slice(at, at + READS_AT_ONCE).map(read),
    ))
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
