import { assert } from "../../lib/assert.ts";
import type { FieldsOf } from "../../state/store/later-fields.ts";
import { type Field, flag, number, omittable, word } from "../../state/store/record-fields.ts";
import type { ScheduleOptions } from "../model/schedule-fields.ts";
import { OPTION_ROWS } from "../model/schedule-options.ts";

const STORED_AS = { text: word(), number: number(), duration: number(), boolean: flag() };

/**
 * Adds a stored field for each option that `listed` lacks.
 *
 * A field's position is its number in snapshots and hashes, so it must never change once its level
 * is released. The order is therefore by level. Within a level, the added options come first, by
 * key, so that the order of the rows does not matter.
 *
 * Example: `accept` and `doneFrom` have level 12. They follow `remindMillis` of level 11, and
 * precede the listed `deferred` of level 12. An option of the open level moves no released field.
 */
export function withOptions<Listed extends Readonly<Record<string, Pick<Field<unknown>, "since">>>>(
  listed: Listed,
): Listed & FieldsOf<Omit<ScheduleOptions, keyof Listed>> {
  const added = OPTION_ROWS.filter(({ key }) => !(key in listed))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ key, type, level, default: absent }) => {
      assert(level !== undefined, "a new option has a level");
      assert(absent === undefined, "a new option has the default undefined");
      return [key, omittable<unknown>(level, STORED_AS[type])] as const;
    });
  const fields = [...added, ...Object.entries(listed)].sort(
    ([, a], [, b]) => (a.since?.level ?? 0) - (b.since?.level ?? 0),
  );
  return Object.fromEntries(fields) as Listed & FieldsOf<Omit<ScheduleOptions, keyof Listed>>;
}
