import { FIELD_DESCRIPTIONS } from "../../engine/documents/jobs/field-descriptions.ts";
import { SCHEDULE_FIELDS } from "../../engine/schedules/model-definition.ts";
import { markdownTable } from "./markdown-table.ts";

export const jobFieldTable = (): string => fieldTable(Object.entries(FIELD_DESCRIPTIONS));

export const scheduleFieldTable = (): string =>
  fieldTable(Object.entries(SCHEDULE_FIELDS).map(([name, { description }]) => [name, description]));

const fieldTable = (fields: readonly (readonly [string, string])[]): string =>
  markdownTable([
    ["Field", "Description"],
    ...fields.map(([name, description]) => [`\`${name}\``, description]),
  ]);
