import { LIMIT_ROWS, type LimitName } from "../../engine/model/limits.ts";
import { markdownTable } from "./markdown-table.ts";

const HOUR_MILLIS = 3_600_000;

/** Only the replay of an old log reaches these. */
const FORMER: readonly string[] = ["flows", "recentFirings", "unstartedRuns"] satisfies LimitName[];

export const limitTable = (): string =>
  markdownTable([
    ["What", "Limit", "At the limit"],
    ...Object.entries(LIMIT_ROWS)
      .filter(([name]) => !FORMER.includes(name))
      .map(([name, { counts, value, atLimit }]) => [counts, formatLimit(name, value), atLimit]),
  ]);

function formatLimit(name: string, value: number): string {
  if (name.endsWith("Bytes"))
    return value < 1024 ** 3 ? `${value / 1024 ** 2} MiB` : `${value / 1024 ** 3} GiB`;
  if (!name.endsWith("Millis")) return value.toLocaleString("en");
  return value < HOUR_MILLIS ? `${value / 60_000} min` : period(value / HOUR_MILLIS);
}

const period = (hours: number): string => (hours > 24 ? `${hours / 24} days` : `${hours} h`);
