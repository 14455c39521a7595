import type { Schedule, ScheduleChange } from "../../../engine/client/client.ts";
import type { Values } from "../../../engine/model/job-fields/field.ts";
import { hasHiddenValue } from "../../../engine/model/jobs/redacted.ts";
import { type FieldChange, fieldChanges } from "../../apply/field-changes.ts";
import { fieldsOf } from "../../apply/schedules.ts";
import { firstArgument } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { usingScheduleClient } from "../../connection/with-schedule-client.ts";
import { numeric, type Printing, printRows } from "../../print/print.ts";
import { zonedTime } from "../../print/zoned-time.ts";
import { userOf } from "./earlier-definition.ts";

type Row = ScheduleChange & { readonly values: readonly FieldChange[] };

/** A schedule at one time. `schedule` is absent if the caller may not read it. */
type Version = { readonly principal: string; readonly schedule: Schedule | undefined };

export const scheduleChanges = command({
  name: "changes",
  summary: "List the changes to a schedule's definition, also after its removal",
  operation: "Schedules.GetSchedule",
  examples: ["nl schedule changes nightly", "nl schedule changes nightly -o json"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingScheduleClient(async (client, { args, world }) => {
    const { schedule, changes } = orFail(await client.getScheduleChanges(firstArgument(args)));
    const items = changes?.items ?? [];
    const versions: readonly Version[] = [
      ...items.map(({ principal, before }) => ({ principal, schedule: before })),
      ...(schedule ? [{ principal: schedule.principal, schedule }] : []),
    ];
    const rows = items.map((change, at) => ({
      ...change,
      values:
        change.kind === "changed"
          ? [...differences(versions[at], versions[at + 1]), ...pauseChange(change)]
          : [],
    }));
    const timezone = versions.at(-1)?.schedule?.definition?.timezone ?? "UTC";
    printRows(rows.reverse(), printing(timezone), { args, world });
  }),
});

function differences(before?: Version, after?: Version): readonly FieldChange[] {
  if (before === undefined || after === undefined) return [];
  const isReadable = [before, after].every(
    ({ schedule }) => schedule && !hasHiddenValue(fieldsOf(schedule)),
  );
  // A pause between two changes is part of neither.
  const fields = ({ principal, schedule }: Version): Values => ({
    owner: userOf(principal),
    ...(isReadable && schedule && { ...fieldsOf(schedule), paused: undefined }),
  });
  return fieldChanges(fields(before), fields(after));
}

function pauseChange({ changesPause, before }: ScheduleChange): readonly FieldChange[] {
  const paused = before?.definition?.paused;
  return changesPause && paused !== undefined ? fieldChanges({ paused }, { paused: !paused }) : [];
}

/** A longer value, such as a script, is only named. */
const VALUE_LENGTH_MAX = 80;

function fieldText({ field, before, after }: FieldChange): string {
  const texts = [before, after].map((value) => (value === null ? "unset" : JSON.stringify(value)));
  return texts.some(({ length }) => length > VALUE_LENGTH_MAX)
    ? field
    : `${field}: ${texts.join(" -> ")}`;
}

const printing = (timezone: string): Printing<Row> => ({
  columns: [
    numeric("N", ({ number }) => `${number}`),
    { title: "TIME", value: ({ at }) => zonedTime(at, timezone) },
    { title: "BY", value: ({ by }) => userOf(by) },
    { title: "WHAT", value: ({ kind, values }) => values.map(fieldText).join("; ") || kind },
  ],
  data: ({ number, at, by, kind, values }) => ({
    number,
    at: new Date(at).toISOString(),
    by,
    change: kind,
    values: values.map(({ lines: _, ...value }) => value),
  }),
  name: ({ number }) => `${number}`,
});
