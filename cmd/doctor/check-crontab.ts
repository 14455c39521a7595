import { orNull } from "../../engine/lib/result.ts";
import type { World } from "../cli/world.ts";
import { adoptionDirectory, readAdoption } from "../crontab/adoption.ts";
import { hasOldPrefix } from "../crontab/prefix.ts";
import { readCronLines } from "../up/at-boot/cron-line.ts";
import { type Finding, warning } from "./finding.ts";

/** Whether the crontab has lines as 1.6.0 adopted them. */
export function findOldLines(env: World["env"]): readonly Finding[] {
  if (orNull(() => readAdoption(adoptionDirectory(env))) === null) return [];
  const lines = readCronLines(env);
  if (!lines.ok || !lines.value.some(hasOldPrefix)) return [];
  const detail =
    "adopted lines that start with #nl: are comments, which tools that edit your crontab drop or miss";
  return [warning("crontab", detail, "nl crontab adopt")];
}
