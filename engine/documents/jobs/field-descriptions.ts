import { ALL_FIELDS } from "../../model/job-fields/field-list.ts";
import { describeField } from "../../model/job-fields/format-value.ts";

/** Everything that a job file may set, by its path there, such as `resources.cpu`. */
export const FIELD_DESCRIPTIONS: Readonly<Record<string, string>> = Object.fromEntries(
  ALL_FIELDS.flatMap(({ field, path }) => {
    if (field.name === undefined) return [];
    const row = [path, describeField(field)];
    return path === "command" ? [row, ["run", "Shell script to run instead of `command`"]] : [row];
  }),
);
