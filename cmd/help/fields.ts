import { FIELD_DESCRIPTIONS } from "../../engine/documents/jobs/field-descriptions.ts";
import { SCHEDULE_DESCRIPTIONS } from "../../engine/documents/schedules/field-descriptions.ts";
import { markdownTable } from "./markdown-table.ts";

export const jobFieldTable = (): string => fieldTable(FIELD_DESCRIPTIONS);

export const scheduleFieldTable = (): string => fieldTable(SCHEDULE_DESCRIPTIONS);

const fieldTable = (fields: Readonly<Record<string, string>>): string =>
  markdownTable([
    ["Field", "Description"],
    ...Object.entries(fields).map(([name, description]) => [`\`${name}\``, description]),
  ]);
