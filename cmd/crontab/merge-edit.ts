import { mapping } from "../../engine/documents/flows/each-job.ts";
import { SCHEDULE_FIELDS } from "../../engine/schedules/model-definition.ts";
import type { Fields } from "../schedules/crontab/read-crontab.ts";

/** The fields of a line, as they were last applied and as they are now. */
type Edit = { readonly before: Fields; readonly after: Fields };

/** These follow from the text of a line, its variables and its machine. */
const OF_LINE = [
  ...["cron", "timezone", "command", "stdin", "env", "mailto"],
  ...["here", "umask", "entrypoint"],
];

/**
 * Applies the edit of a line to its stored definition, and keeps every field and variable that the
 * edit does not concern. Null if the definition no longer has the line's job.
 *
 * Without `before`, the definition is from an unknown version of the line, as after a restore.
 * Every field that a line can change is then replaced.
 *
 * Example: a user has set `retries` and `mailto` in nl. A new command in the crontab keeps both,
 * and a new `MAILTO` replaces `mailto`.
 */
export function mergeEdit(
  name: string,
  stored: Fields,
  { before, after }: { readonly before: Fields | undefined; readonly after: Fields },
): Fields | null {
  const { paused: _, jobs, ...settings } = stored;
  if (!Object.hasOwn(mapping(jobs), name)) return null;
  const { run, ...job } = mapping(mapping(jobs)[name]);
  const present: Fields = { ...settings, ...job };
  const ofLine = Object.fromEntries(OF_LINE.map((key) => [key, present[key]]));
  const edit = { before: before ?? { ...after, ...ofLine }, after };
  const own = withEdit(job, partOf(edit, false));
  const env = withEdit(mapping(job["env"]), {
    before: mapping(edit.before["env"]),
    after: mapping(edit.after["env"]),
  });
  const merged = { ...(!("command" in own) && { run }), ...own, env };
  // A line gets its alert only once, and that adds to those that were set in nl.
  const added = edit.before["alert"] === undefined ? mapping(after["alert"]) : {};
  const alert = { ...added, ...mapping(settings["alert"]) };
  const { alert: __, ...edited } = withEdit(settings, partOf(edit, true));
  const hasAlert = Object.keys(alert).length > 0;
  return { ...edited, ...(hasAlert && { alert }), jobs: { ...mapping(jobs), [name]: merged } };
}

function partOf({ before, after }: Edit, isOfSchedule: boolean): Edit {
  const part = (fields: Fields): Fields =>
    Object.fromEntries(
      Object.entries(fields).filter(([key]) => key in SCHEDULE_FIELDS === isOfSchedule),
    );
  return { before: part(before), after: part(after) };
}

function withEdit(stored: Fields, { before, after }: Edit): Fields {
  const isEdited = (key: string): boolean => !Bun.deepEquals(before[key], after[key]);
  return Object.fromEntries([
    ...Object.entries(stored).filter(([key]) => !isEdited(key)),
    ...Object.entries(after).filter(([key]) => isEdited(key)),
  ]);
}
