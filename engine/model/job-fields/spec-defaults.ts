import { BACKGROUND_LEVEL, OLDEST_LEVEL } from "../feature-level.ts";
import type { JobSpec } from "../job-spec.ts";
import { defaultAmong, type Field, type Fields, type Values } from "./field.ts";
import { type FieldEntry, type KeysWith, NEWER_FIELDS, valueIn, withValue } from "./field-list.ts";
import { JOB_FIELDS } from "./job-fields.ts";

export const SPEC_DEFAULTS = defaultsOf(JOB_FIELDS) as Pick<
  JobSpec,
  KeysWith<{ default: unknown } | { type: "group" }>
>;

function defaultsOf(fields: Fields): Values {
  const defaults: Record<string, unknown> = {};
  for (const key in fields) {
    const field = fields[key] as Field;
    const value = field.type === "group" ? defaultsOf(field.fields) : field.default;
    if (value !== undefined) defaults[key] = value;
  }
  return defaults;
}

/** The default maximum never shortens the requested backoff. */
export const defaultMaxBackoffMillis = (backoffMillis: number): number =>
  defaultAmong(JOB_FIELDS.retries.fields.maxBackoffMillis, { backoffMillis });

type NewerKey = KeysWith<{ level: number }>;

/** What a client program passes: it may have been written before the newer fields existed. */
export type SubmittedSpec = Omit<JobSpec, NewerKey> & Partial<Pick<JobSpec, NewerKey>>;

const NEWER_DEFAULTS = NEWER_FIELDS.filter(({ field }) => field.default !== undefined);

/** The fields that some supported cluster lacks. */
const NEWEST_FIELDS = NEWER_FIELDS.filter(({ field }) => (field.level ?? 0) > OLDEST_LEVEL);

export function withDefaults(spec: SubmittedSpec): JobSpec {
  let full: Values = spec;
  for (const entry of NEWER_DEFAULTS) {
    const value = entry.group === null ? full[entry.key] : valueIn(full, entry);
    if (value === undefined) full = withValue(full, entry, entry.field.default);
  }
  return full as JobSpec;
}

/** The lowest feature level that supports every field that the spec sets. */
export function levelOfSpec(spec: SubmittedSpec): number {
  let highest = spec.killMode === "stop" ? BACKGROUND_LEVEL : OLDEST_LEVEL;
  for (const entry of NEWEST_FIELDS) {
    const { level = 0 } = entry.field;
    if (level > highest && isSet(spec, entry)) highest = level;
  }
  return highest;
}

export const levelOfJobs = (jobs: readonly { readonly spec: SubmittedSpec }[]): number =>
  jobs.reduce((highest, { spec }) => Math.max(highest, levelOfSpec(spec)), OLDEST_LEVEL);

/** Whether a spec or its message has another value than the default of a newer field. */
export function isSet(spec: Values, entry: FieldEntry): boolean {
  const value = valueIn(spec, entry);
  const unset = entry.field.default;
  // False is a value of a field that has no default.
  if (unset === undefined || !value) return unset === undefined && value !== undefined;
  if (typeof value !== "object" || unset === null) return value !== unset;
  return Object.keys(value).length > 0;
}
