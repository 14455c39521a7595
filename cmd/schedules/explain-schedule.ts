import type { Client } from "../../engine/client/client.ts";
import { HISTORY_PAGE_MAX } from "../../engine/model/schedule.ts";
import { firingRecord } from "../../engine/records/schedule-record.ts";
import { firingText } from "../../engine/ui/view/schedule-text.ts";
import type { CommandContext } from "../cli/world.ts";
import { printRecord } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";

/** Prints the waiting runs of a schedule with `needs`, which have no jobs. False if there are none. */
export async function explainSchedule(
  client: Client,
  name: string,
  context: CommandContext,
): Promise<boolean> {
  const found = await client.getScheduleHistory(name, { limit: HISTORY_PAGE_MAX, before: 0 });
  const { definition, history = [] } = (found.ok && found.value.schedule) || {};
  const waiting = history.filter(({ outcome }) => outcome === "waiting");
  if (!definition?.triggers?.needs.length || waiting.length === 0) return false;
  const fields = waiting.map(
    (run) => [`${name} ${zonedTime(run.instant, definition.timezone)}`, firingText(run)] as const,
  );
  printRecord({ fields, data: { schedule: name, runs: waiting.map(firingRecord) }, name }, context);
  return true;
}
