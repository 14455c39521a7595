import type { JobSpec } from "../job-spec.ts";
import { defaultAmong, type Values } from "./field.ts";
import { type KeysWith, mapMembers, TOP_LEVEL_FIELDS } from "./field-list.ts";
import { JOB_FIELDS } from "./job-fields.ts";

export const SPEC_DEFAULTS = Object.fromEntries(
  TOP_LEVEL_FIELDS.flatMap(({ key, field }) => {
    const value =
      field.type === "group" ? mapMembers(field, (member) => member.default) : field.default;
    return value === undefined ? [] : [[key, value]];
  }),
) as Pick<JobSpec, KeysWith<{ default: unknown } | { type: "group" }>>;

/** The default maximum never shortens the requested backoff. */
export const defaultMaxBackoffMillis = (backoffMillis: number): number =>
  defaultAmong(JOB_FIELDS.retries.fields.maxBackoffMillis, { backoffMillis });

type NewerKey = KeysWith<{ level: number }>;

const NEWER_FIELDS = TOP_LEVEL_FIELDS.flatMap(({ key, field: { level, default: value } }) =>
  level === undefined ? [] : [{ key, level, value }],
);

/** What a client program passes: it may have been written before the newer fields existed. */
export type SubmittedSpec = Omit<JobSpec, NewerKey> & Partial<Pick<JobSpec, NewerKey>>;

export function withDefaults(spec: SubmittedSpec): JobSpec {
  const missing = NEWER_FIELDS.filter(({ key }) => (spec as Values)[key] === undefined);
  if (missing.length === 0) return spec as JobSpec;
  return {
    ...spec,
    ...Object.fromEntries(missing.map(({ key, value }) => [key, value])),
  } as JobSpec;
}

/** The lowest feature level that supports every field that the spec sets. */
export function levelOfSpec(spec: Pick<JobSpec, NewerKey>): number {
  let highest = 1;
  for (const field of NEWER_FIELDS) {
    const value = (spec as Values)[field.key];
    const isDefault = Array.isArray(value) ? value.length === 0 : value === field.value;
    if (!isDefault) highest = Math.max(highest, field.level);
  }
  return highest;
}
