import { rmSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import type { World } from "../cli/world.ts";
import { adoptionDirectory, saveFile } from "./adoption.ts";

const reportsFile = (directory: string): string => join(directory, "reported");

/** What the latest synchronization had to report. */
export const readReports = (directory: string): readonly string[] =>
  (tryReadFile(reportsFile(directory)) ?? "").split("\n").filter(Boolean);

/** For `nl status`, because many machines have no mail. Empty without a home directory. */
export const crontabNotes = (env: World["env"]): readonly string[] =>
  orNull(() => readReports(adoptionDirectory(env))) ?? [];

export function saveReports(directory: string, reports: readonly string[]): void {
  if (Bun.deepEquals(reports, readReports(directory))) return;
  if (reports.length === 0) rmSync(reportsFile(directory), { force: true });
  else saveFile(reportsFile(directory), `${reports.join("\n")}\n`);
}
