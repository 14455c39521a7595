import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { orFail } from "../cli/nl-failure.ts";

/** It names no line, so that one cause is one mail. */
export const stoppedReport = (reason: string): string =>
  cleanLine(
    `nl cannot run lines of your crontab: ${reason}; to give all lines back to cron: nl crontab release`,
  );

/**
 * Why the schedules in `names` cannot run. Their alerts reach no `mailto`, and their owner may have
 * no receiver. A schedule counts only once it has an alert, so that a restart sends no mail.
 */
export async function stoppedLineReports(
  client: Pick<Client, "getLosses" | "listSchedules">,
  names: readonly string[],
): Promise<readonly string[]> {
  const stopped = orFail(await client.getLosses()).stopped.filter(({ name }) =>
    names.includes(name),
  );
  if (stopped.length === 0) return [];
  const { schedules } = orFail(await client.listSchedules());
  const alerting = new Set(
    schedules.filter(({ alerts }) => alerts.length > 0).map(({ definition }) => definition?.name),
  );
  const reasons = stopped.filter(({ name }) => alerting.has(name)).map(({ reason }) => reason);
  return [...new Set(reasons)].map(stoppedReport);
}
