import { mapping, STEP_PARTS } from "../../engine/documents/flows/each-job.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { withoutEmpty } from "../../engine/records/definition.ts";
import { SCHEDULE_FIELDS } from "../../engine/schedules/model-definition.ts";

/** Where the steps run. A step's value replaces the default. */
const LOCATION_FIELDS = ["here", "machine", "umask", "upload", "image"];
/** A step's entries are merged with those of the default. */
const MAPPING_FIELDS = ["env", "labels"];

/**
 * A definition as a person would write it. Applying it stores exactly the same jobs, from any shell.
 * A value moves to `defaults` only if every step has it, because a step cannot unset a default.
 *
 * Example: `load` has `env: {A: 1, B: 2}`, and `report` has `env: {A: 1}`. `A` moves, and `B` stays.
 */
export function shortForm(name: string, definition: Values): Values {
  // Such a definition is the owner's own text, and is compared as it is written.
  if (definition["parameters"] !== undefined) return definition;
  const { jobs, finally: last, ...settings } = definition;
  const steps = STEP_PARTS.flatMap((part) => Object.values(mapping(definition[part]))).map(mapping);
  if (steps.length === 1) return withInlineJob(name, definition);
  const defaults = sharedFields(steps);
  const shortened = (part: unknown): Values =>
    Object.fromEntries(
      Object.entries(mapping(part)).map(([key, step]) => [key, ownFields(mapping(step), defaults)]),
    );
  return {
    ...settings,
    ...withoutEmpty({ defaults, jobs: shortened(jobs), finally: shortened(last) }),
  };
}

/**
 * Without `jobs`, the step gets the schedule's name, `timeout` limits the job instead of the run, and
 * `description` is the schedule's. A definition that this would change keeps `jobs`.
 */
function withInlineJob(name: string, definition: Values): Values {
  const { jobs, ...settings } = definition;
  if (!Object.hasOwn(mapping(jobs), name) || "timeout" in settings) return definition;
  const job = mapping(mapping(jobs)[name]);
  const isAmbiguous = Object.keys(job).some((field) => field in SCHEDULE_FIELDS);
  return isAmbiguous ? definition : { ...settings, ...job };
}

function sharedFields(steps: readonly Values[]): Values {
  const common = commonEntries(steps);
  // `here` without `machine` would take the machine and the variables of the shell that applies it.
  const locations = LOCATION_FIELDS.filter((field) => field !== "here" || "machine" in common);
  const entriesOf = (field: string): Values =>
    commonEntries(steps.map((step) => mapping(step[field])));
  return withoutEmpty(
    Object.fromEntries([
      ...locations.map((field) => [field, common[field]]),
      ...MAPPING_FIELDS.map((field) => [field, entriesOf(field)]),
    ]),
  );
}

const commonEntries = ([first = {}, ...others]: readonly Values[]): Values =>
  Object.fromEntries(
    Object.entries(first).filter(([key, value]) => others.every((other) => other[key] === value)),
  );

function ownFields(step: Values, defaults: Values): Values {
  const entries = MAPPING_FIELDS.filter((field) => field in defaults).map((field) => [
    field,
    without(mapping(step[field]), mapping(defaults[field])),
  ]);
  return { ...without(step, defaults), ...withoutEmpty(Object.fromEntries(entries)) };
}

const without = (values: Values, others: Values): Values =>
  Object.fromEntries(Object.entries(values).filter(([key]) => !Object.hasOwn(others, key)));
