import { withWrittenValues } from "../documents/templates/written-values.ts";
import { isMapping } from "../lib/collections/is-mapping.ts";
import type { Values } from "../model/job-fields/field.ts";
import { formatNumber } from "../model/job-fields/format-value.ts";
import { REDACTED } from "../model/jobs/redacted.ts";
import {
  namesLocalTimes,
  optionFields,
  pickTriggers,
  SCHEDULE_DEFAULTS,
  whenFromWire,
} from "../schedules/model-definition.ts";
import { definitionOf, withoutEmpty } from "./definition.ts";
import type { ScheduleSettings, SourceRecord } from "./schedule-record.ts";

/** A schedule in the fields of a schedule file, without default values. Null in a list. */
export function scheduleDefinition(schedule: ScheduleSettings): Values | null {
  const { source, jobs } = schedule;
  if (jobs.some(({ spec }) => spec === null)) return null;
  const run = source && sourceFields(source);
  return { ...timingFields(schedule), ...(run ?? renderedFields(schedule)) };
}

export const sourceFields = (source: SourceRecord): Values =>
  withWrittenValues(source.fields, writtenNumbers(source)) as Values;

/** The spelling of each number in a source, unless the number has been edited. */
export const writtenNumbers =
  ({ fields, numbers }: SourceRecord) =>
  (path: readonly string[]): string | null => {
    const text = numbers[JSON.stringify(path)];
    const value = path.reduce<unknown>((outer, key) => (outer as Values | null)?.[key], fields);
    return text !== undefined && Number(text) === value ? text : null;
  };

/** Covers what a source was rendered to, in any order of keys. */
export const renderedDigest = ({ jobs, parameters }: Values): string =>
  Bun.SHA256.hash(JSON.stringify([jobs, parameters], withSortedKeys), "hex").slice(0, 16);

const withSortedKeys = (_key: string, value: unknown): unknown =>
  isMapping(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;

export function timingFields(schedule: ScheduleSettings): Values {
  const { description, cron, everyMillis, at, timezone } = schedule;
  const triggers = pickTriggers(schedule);
  const inheritsTimes = (cron ?? everyMillis ?? at) === null && triggers.needs !== undefined;
  return withoutEmpty({
    description,
    cron: cron ?? "",
    every: duration(everyMillis),
    at: at?.replace(".000Z", "Z") ?? "",
    timezone: inheritsTimes || timezone === SCHEDULE_DEFAULTS.timezone ? "" : timezone,
    ...triggers,
    ...optionFields(schedule),
    paused: schedule.paused || undefined,
  });
}

/** A file without `timezone` can get another zone, so a printed one also names UTC. */
export function zoneField(schedule: ScheduleSettings): Values {
  const { cron, everyMillis, at, timezone } = schedule;
  const times = { cron: cron ?? "", everyMillis: everyMillis ?? 0, at: at ? Date.parse(at) : 0 };
  const doneBy = schedule.doneBy ?? undefined;
  const zoned = { ...pickTriggers(schedule), doneBy, when: whenFromWire(times) };
  return namesLocalTimes(zoned) ? { timezone } : {};
}

/** Without their source, jobs have lost their placeholders; the hidden defaults make them invalid. */
function renderedFields({ jobs, parameters }: ScheduleSettings): Values {
  return withoutEmpty({
    timeout: duration(jobs[0]?.spec?.flowTimeoutMillis ?? 0),
    parameters: parameters.map(({ required, ...one }) =>
      withoutEmpty({ ...one, default: REDACTED, required: required || undefined }),
    ),
    jobs: steps(jobs, false),
    finally: steps(jobs, true),
  });
}

const duration = (millis: number | null): string | number =>
  millis ? formatNumber("duration", millis) : "";

/** A step's key gives its name. */
const steps = (jobs: ScheduleSettings["jobs"], isFinally: boolean): Values =>
  Object.fromEntries(
    jobs.flatMap(({ name, spec }) =>
      spec?.isFinally === isFinally
        ? [[name, definitionOf({ ...spec, name: spec.name === name ? "" : spec.name })]]
        : [],
    ),
  );
