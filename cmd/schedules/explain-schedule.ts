import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { firingRecord } from "../../engine/records/firing-record.ts";
import { HISTORY_PAGE_MAX } from "../../engine/schedules/model-definition.ts";
import { firingText } from "../../engine/ui/view/schedule-text.ts";
import type { CommandContext } from "../cli/world.ts";
import { printRecord } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";

/**
 * Prints the owed work that has no jobs: a held cursor, and runs that wait for needs or absent nodes.
 * False if there is none, or if a job with the schedule's name may explain more.
 */
export async function explainSchedule(
  client: Client,
  name: string,
  context: CommandContext,
): Promise<boolean> {
  const found = await client.getScheduleHistory(name, { limit: HISTORY_PAGE_MAX, before: 0 });
  if (!found.ok) return false;
  for (const { detail } of found.value.owedRuns) context.world.err(`note: ${cleanLine(detail)}\n`);
  const { definition, history = [] } = found.value.schedule ?? {};
  // A run can have waited for longer than the page of the history reaches.
  const runs = new Map(
    history
      .filter(({ outcome }) => outcome === "waiting")
      .map((run) => [run.instant, { ...run, remedy: "" }]),
  );
  for (const run of found.value.waitingRuns) {
    runs.set(run.instant, { ...run, outcome: "waiting", jobs: [], flowState: "" });
  }
  const waiting = [...runs.values()].sort((a, b) => a.instant - b.instant);
  const hasNoJobs = definition?.triggers?.needs.length || found.value.waitingRuns.length;
  const isOwed =
    found.value.owedRuns.length > 0 && !definition?.jobs.some((job) => job.name === name);
  if (!definition || !(isOwed || (hasNoJobs && waiting.length > 0))) return false;
  const fields = waiting.flatMap((run) => [
    [`${name} ${zonedTime(run.instant, definition.timezone)}`, firingText(run)] as const,
    ...(run.remedy === "" ? [] : [["", run.remedy] as const]),
  ]);
  const records = waiting.map((run) => ({ ...firingRecord(run), remedy: run.remedy }));
  printRecord({ fields, data: { schedule: name, runs: records }, name }, context);
  return true;
}
