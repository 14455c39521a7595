import type { Schedule } from "../../engine/client/client.ts";
import { fieldChanges } from "../apply/field-changes.ts";
import { fieldsOf } from "../apply/schedules.ts";

/** A server up to 1.4.0 adds the present job defaults to the restored jobs. */
export function unrestoredWarning(earlier: Schedule, restored = earlier): string {
  const fields = fieldChanges(fieldsOf(earlier), fieldsOf(restored))
    .map(({ field }) => field)
    .filter((field) => /^(?:jobs|finally)\./.test(field));
  if (fields.length === 0) return "";
  return `warning: the server does not restore ${fields.join(", ")}; to restore them, upgrade it and undo with --before\n`;
}
