import { hostname, uptime } from "node:os";
import { assert } from "../../engine/lib/assert.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { asFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { ADOPT_CRON_MARK } from "../up/at-boot/cron-line.ts";
import { crontabProject } from "./adoption.ts";
import { asInCron, type ClusterFlags } from "./cluster-flags.ts";
import type { CrontabText } from "./crontab-text.ts";
import { EDIT_DELAY_MILLIS_MAX, isRecent } from "./start-script.ts";

/** The time of a schedule must not have passed when the cluster stores it. */
const SOON_MILLIS = 5_000;

export const stoppedSyncReport = (): string =>
  `cron no longer runs nl crontab sync for ${ownUser().name}@${hostname()}, so edits of adopted lines do not apply; start cron and run nl crontab adopt, or run nl crontab release`;

/** An outage of nl does not count, because cron still starts the command. */
export const hasSyncStopped = (directory: string, now: number): boolean =>
  uptime() * 1000 > EDIT_DELAY_MILLIS_MAX &&
  !isRecent(directory, "synced", now) &&
  !isRecent(directory, "attempted", now);

export const alarmName = (): string =>
  `crontab-sync-stopped-${Bun.hash.crc32(crontabProject()).toString(16)}`;

/**
 * Reports to the receivers, with a schedule that fails once. The next synchronization removes it, like
 * any schedule without a line. After a sleep of the machine, that happens before it is due.
 */
export async function raiseAlarm(
  cluster: ClusterFlags,
  text: CrontabText,
  { args, world }: CommandContext,
): Promise<void> {
  const hasLine = text.some((line) => line.startsWith("*") && line.endsWith(ADOPT_CRON_MARK));
  // `nl status` imports this file, and would take half as long again with the parser.
  const { parseSchedule } = await import("../../engine/schedules/documents-parser.ts");
  const parsed = parseSchedule(alarmName(), {
    at: new Date(world.now() + (hasLine ? EDIT_DELAY_MILLIS_MAX : SOON_MILLIS)).toISOString(),
    command: ["/bin/sh", "-c", 'echo "$0"; exit 1', stoppedSyncReport()],
    here: "/",
    machine: hostname(),
    oversubscribe: true,
    mailto: ownUser().name,
    alert: { failing: true },
  });
  assert(parsed.ok, "the schedule of the alarm is valid");
  const brief = { ...args, "request-timeout": "3s" };
  // The line must start in any case, and its next start tries again.
  await withClient(asInCron(cluster, { args: brief, world }), async (client) => {
    const stored = await client.getSchedule(alarmName());
    if (stored.ok || stored.error.code !== "not_found") return;
    await client.putSchedule({ ...parsed.value, project: crontabProject() }, false);
  }).catch(asFailure);
}
