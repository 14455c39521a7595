import { rmSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import type { World } from "../cli/world.ts";
import { type Adoption, adoptionDirectory, readAdoption, saveFile } from "./adoption.ts";
import { hasSyncStopped, stoppedSyncReport } from "./stopped-sync.ts";

const REMOVAL_NOTE_MILLIS = 7 * 24 * 3_600_000;

const reportsFile = (directory: string): string => join(directory, "reported");

/** What the latest synchronization had to report. */
export const readReports = (directory: string): readonly string[] =>
  (tryReadFile(reportsFile(directory)) ?? "").split("\n").filter(Boolean);

export const removalReport = (name: string): string =>
  `nl has removed the schedule ${name}, with any pause and alerts, because its line or prefix has left your crontab; if cron now runs the line: nl crontab adopt`;

/** The removals that `nl status` shows. */
export const recentRemovals = ({ removed = {}, lines }: Adoption, now: number) =>
  Object.entries(removed).filter(
    ([name, at]) => now - at < REMOVAL_NOTE_MILLIS && !Object.hasOwn(lines, name),
  );

/** For `nl status`, because many machines have no mail. Empty without a home directory. */
export const crontabNotes = ({ env, now }: World): readonly string[] =>
  orNull(() => notesIn(adoptionDirectory(env), now())) ?? [];

function notesIn(directory: string, now: number): readonly string[] {
  const adoption = orNull(() => readAdoption(directory));
  if (adoption === null) return readReports(directory);
  return [
    ...(hasSyncStopped(directory, now) ? [stoppedSyncReport()] : []),
    ...recentRemovals(adoption, now).map(
      ([name]) => `${removalReport(name)}; to dismiss this: nl crontab sync`,
    ),
    ...readReports(directory),
  ];
}

export function saveReports(directory: string, reports: readonly string[]): void {
  if (Bun.deepEquals(reports, readReports(directory))) return;
  if (reports.length === 0) rmSync(reportsFile(directory), { force: true });
  else saveFile(reportsFile(directory), `${reports.join("\n")}\n`);
}
