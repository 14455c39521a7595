import type { ScheduleOptions } from "../schedules/model-definition.ts";
import { OPTION_ROWS, pickOptions } from "../schedules/model-definition.ts";

type Nullable = "noSuccessForMillis" | "runningForMillis";

/** `overlap` is any text, because a newer server may send a value that this version lacks. */
export type OptionsRecord = Omit<ScheduleOptions, Nullable | "overlap"> &
  Readonly<Record<Nullable, number | null>> & { readonly overlap: string };

/** The options of a schedule in JSON. */
export function optionsRecord(source: Parameters<typeof pickOptions>[0] = {}): OptionsRecord {
  const options = pickOptions(source);
  const entries = OPTION_ROWS.filter(({ key }) => options[key] !== undefined).map(
    ({ key, isNullable }) => [key, isNullable ? options[key] || null : options[key]],
  );
  return Object.fromEntries(entries) as OptionsRecord;
}
