import {
  GPUS_HERE_LEVEL,
  HERE_FILES_LEVEL,
  LESSER_LEVEL,
  MACHINES_LEVEL,
  MAIL_LEVEL,
  PIPELINES_LEVEL,
  RECEIVERS_LEVEL,
  STORE_LEVEL,
  V1_LEVEL,
} from "../feature-level.ts";
import { INPUTS_VARIABLE, type JobSpec, type Notify, STDOUT_RESULT } from "../job-spec.ts";
import { hasSeveralMachines } from "../jobs/machine-list.ts";
import { isLesser } from "../jobs/restricted.ts";
import { MAILTO, TO_NONE, urlSecretOf } from "../notifications/receiver.ts";
import { defaultAmong, type Field, type Fields, type Values } from "./field.ts";
import { type KeysWith, NEWER_FIELDS, valueIn, withValue } from "./field-list.ts";
import { hasLayout } from "./item-values.ts";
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

type LevelledSpec = Pick<JobSpec, NewerKey | "resources" | "command" | "labels">;

/** What a client program passes: it may have been written before the newer fields existed. */
export type SubmittedSpec = Omit<JobSpec, NewerKey> & Partial<Pick<JobSpec, NewerKey>>;

export function withDefaults(spec: SubmittedSpec): JobSpec {
  const missing = NEWER_FIELDS.filter((entry) => valueIn(spec, entry) === undefined);
  return missing.reduce(
    (full, entry) => withValue(full, entry, entry.field.default),
    spec,
  ) as JobSpec;
}

const hasNewerOptions = ({ array, notify }: Pick<JobSpec, "array" | "notify">): boolean =>
  array?.itemsFrom !== undefined ||
  notify.some(({ format, stderr }) => (format ?? stderr) !== undefined);

const isNewerTarget = ({ to, output }: Notify): boolean =>
  output !== undefined || to.startsWith(MAILTO) || urlSecretOf(to) !== "";

const hasMapOptions = ({ array }: Pick<JobSpec, "array">): boolean =>
  (array?.maxFailures ?? array?.itemsHash ?? array?.placeholders ?? array?.allNodes) !== undefined;

/** Earlier versions run a job with `here` and `after` without its inputs, so only a use counts. */
function hasFilesHere({ here, artifacts, result, after, command }: LevelledSpec): boolean {
  if (here === "") return false;
  const readsInputs = after.length > 0 && command.some((word) => word.includes(INPUTS_VARIABLE));
  return readsInputs || artifacts.length > 0 || (result !== "" && result !== STDOUT_RESULT);
}

/** The level of options that are newer than the fields they are in, and of combinations. */
function optionsLevel(spec: LevelledSpec): number {
  if (hasSeveralMachines(spec.machine)) return MACHINES_LEVEL;
  if (spec.notify.some(({ to }) => to === TO_NONE)) return MAIL_LEVEL;
  if (hasFilesHere(spec)) return HERE_FILES_LEVEL;
  if (spec.notify.some(isNewerTarget)) return RECEIVERS_LEVEL;
  if (hasLayout(spec.array ?? {}) || spec.result === STDOUT_RESULT) return V1_LEVEL;
  if (spec.after.some(({ when }) => when === "not_failed")) return V1_LEVEL;
  if (spec.here !== "" && spec.gpus !== "") return GPUS_HERE_LEVEL;
  if (hasMapOptions(spec)) return STORE_LEVEL;
  return hasNewerOptions(spec) ? PIPELINES_LEVEL : 1;
}

/** The lowest feature level that supports every field that the spec sets. */
export function levelOfSpec(spec: LevelledSpec): number {
  let highest = Math.max(optionsLevel(spec), isLesser(spec) ? LESSER_LEVEL : 1);
  for (const entry of NEWER_FIELDS) {
    const { field } = entry;
    const value = valueIn(spec, entry) ?? field.default;
    const isDefault = Array.isArray(value) ? value.length === 0 : value === field.default;
    if (!isDefault) highest = Math.max(highest, field.level ?? 1);
  }
  return highest;
}
