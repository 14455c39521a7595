import { SETTINGS } from "../agent/settings/settings.ts";
import { markdownTable } from "./markdown-table.ts";

/** The reference table of `nl help config`. */
export const settingsTable = (): string =>
  markdownTable([
    ["Setting", "Description"],
    ...Object.entries(SETTINGS).map(([name, { description, reloads }]) => [
      `\`${name}\`${reloads === undefined ? "" : " *"}`,
      description,
    ]),
  ]);
