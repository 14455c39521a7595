import { LIMIT_ROWS } from "../../engine/model/limits.ts";
import { markdownTable } from "./markdown-table.ts";

const HOUR_MILLIS = 3_600_000;

export const limitTable = (): string =>
  markdownTable([
    ["What", "Limit", "At the limit"],
    ...Object.entries(LIMIT_ROWS).map(([name, { counts, value, atLimit }]) => [
      counts,
      name.endsWith("Millis") ? period(value / HOUR_MILLIS) : value.toLocaleString("en"),
      atLimit,
    ]),
  ]);

const period = (hours: number): string => (hours > 24 ? `${hours / 24} days` : `${hours} h`);
