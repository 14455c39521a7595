import { FIELD_WORDS } from "../../engine/config/field-words.ts";
import { SCHEDULE_WORDS } from "../../engine/config/schedule-words.ts";
import { markdownTable } from "./markdown-table.ts";

export const jobFieldTable = (): string => fieldTable(FIELD_WORDS);

export const scheduleFieldTable = (): string => fieldTable(SCHEDULE_WORDS);

const fieldTable = (fields: Readonly<Record<string, string>>): string =>
  markdownTable([
    ["Field", "Description"],
    ...Object.entries(fields).map(([name, description]) => [`\`${name}\``, description]),
  ]);
