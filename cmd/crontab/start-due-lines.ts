import type { Client } from "../../engine/client/client.ts";
import { isDueBetween } from "../../engine/schedules/documents-parser.ts";
import { orFail } from "../cli/nl-failure.ts";
import { newId } from "../jobs/new-id.ts";
import type { Adoption, AppliedLine } from "./adoption.ts";

type Edit = {
  readonly before: Adoption["lines"];
  readonly after: Adoption["lines"];
  readonly now: number;
};

/**
 * Backfills the present minute for the lines that an edit has made due in it. Cron would start them,
 * but the edit reaches the cluster a few seconds too late. Returns a report for each that fails.
 */
export async function startDueLines(
  client: Client,
  { before, after, now }: Edit,
): Promise<readonly string[]> {
  const minute = now - (now % 60_000);
  const isDue = ({ fields: { cron, timezone } }: AppliedLine): boolean =>
    isDueBetween({ cron: String(cron), timezone: String(timezone) }, minute - 1, minute);
  const wereDue = Object.entries(before).flatMap(([name, line]) => (isDue(line) ? name : []));
  const time = new Date(minute).toISOString();
  const range = { from: time, to: time, maxParallel: 1, rerun: false, dryRun: false };
  const reports: string[] = [];
  for (const [name, line] of Object.entries(after)) {
    if (!isDue(line) || wereDue.includes(name)) continue;
    if (orFail(await client.getSchedule(name)).schedule?.definition?.paused) continue;
    const started = await client.backfillSchedule({ name, backfillId: newId(), ...range });
    if (!started.ok)
      reports.push(`nl has not started the edited line ${name}: ${started.error.message}`);
  }
  return reports;
}
