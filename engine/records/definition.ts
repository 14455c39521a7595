import type { ArraySpec, JobSpec } from "../../proto/gen/nl/v1/spec.ts";
import {
  defaultAmong,
  type Field,
  type Fields,
  isNumeric,
  type NumberField,
  type Values,
} from "../model/job-fields/field.ts";
import type { CustomKey } from "../model/job-fields/field-list.ts";
import { formatNumber } from "../model/job-fields/format-value.ts";
import { isListedAtStart } from "../model/job-fields/items-from.ts";
import { JOB_FIELDS } from "../model/job-fields/job-fields.ts";
import { STDOUT_RESULT } from "../model/job-spec.ts";
import { REDACTED } from "../model/jobs/redacted.ts";
import { TO_NONE } from "../model/notifications/receiver.ts";

/**
 * A spec as a job file, which `nl submit -f` and `nl apply` accept. Default values are omitted. Values
 * that only the owner may see read `(hidden)`, which submission rejects.
 */
export function definitionOf(spec: Readonly<JobSpec>): Values {
  if (!spec.interactive && !spec.mayLackArtifacts) return printFields(JOB_FIELDS, spec);
  return printFields(JOB_FIELDS, {
    ...spec,
    // Streamed input implies `once`, so the user did not set it.
    once: spec.once && !spec.interactive,
    outputs: spec.mayLackArtifacts ? "optional" : spec.outputs,
  });
}

/** A list of 5,000 jobs prints every field 5,000 times. */
const entries = new WeakMap<Fields, readonly (readonly [string, Field])[]>();

function printFields(fields: Fields, message: Values): Values {
  const printed: Record<string, unknown> = {};
  for (const [key, field] of entries.getOrInsertComputed(fields, Object.entries)) {
    if (field.name === undefined) continue;
    const value = printField(key, field, message);
    if (isEmpty(value) && !isExplicit(field, message)) continue;
    printed[key === "command" && typeof value === "string" ? "run" : field.name] = value;
  }
  return printed;
}

/** Returns undefined for a default value. */
function printField(key: string, field: Field, message: Values): unknown {
  const value = message[key];
  if (field.type === "group") {
    const members = field.isFlatOnWire ? message : (value as Values | undefined);
    return members && printFields(field.fields, members);
  }
  if (value === undefined) return undefined;
  if (field.type === "custom") return CUSTOM_PRINTERS[key as CustomKey](value as never, message);
  if (isNumeric(field)) return printNumber(key, field, message);
  return value === field.default && !isExplicit(field, message) ? undefined : value;
}

const isExplicit = ({ name = "" }: Field, message: Values): boolean =>
  name === "on_lost"
    ? message["isOnLostExplicit"] === true
    : (message["explicit"] as readonly string[] | undefined)?.includes(name) === true;

function printNumber(key: string, field: NumberField, message: Values): unknown {
  const value = message[key];
  const isGiven = (message["givenLimits"] as readonly string[] | undefined)?.includes(key);
  const isDefault =
    value === defaultAmong(field, message) || (value === 0 && field.level !== undefined);
  return isDefault && !isGiven && !isExplicit(field, message)
    ? undefined
    : formatNumber(field.type, value as number);
}

/** The number 0 is a value; empty text, lists and mappings are not. */
const isEmpty = (value: unknown): boolean =>
  typeof value === "object" && value !== null
    ? Object.keys(value).length === 0
    : value === undefined || value === "";

export const withoutEmpty = (values: Values): Values =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => !isEmpty(value)));

/** How job files write the fields of type `custom`. */
const CUSTOM_PRINTERS: {
  readonly [Key in CustomKey]: (value: NonNullable<JobSpec[Key]>, spec: Values) => unknown;
} = {
  command: (command) => {
    const [shell, flags, script] = command;
    const isScript = command.length === 3 && shell === "sh" && flags === "-ec";
    return isScript && script?.trim() !== "" ? script : command;
  },
  stdin: contentOf,
  files: (files) =>
    Object.fromEntries(
      files.map(({ path, content, executable }) => {
        const given = contentOf(content);
        if (!executable) return [path, given];
        return [path, { ...(typeof given === "string" ? { text: given } : given), executable }];
      }),
    ),
  volumes: (volumes) =>
    volumes.map(({ source, target, readOnly }) => `${source}:${target}${readOnly ? ":ro" : ""}`),
  secrets: (secrets) =>
    secrets.map(({ name, variable }) => (variable === "" ? name : `${name}:${variable}`)),
  resumes: () => undefined,
  callerEnv: () => undefined,
  result: (result, { resultFormat: format }) =>
    result === STDOUT_RESULT ? withoutEmpty({ from: "stdout", format }) : result,
  notify: (notify) =>
    notify[0]?.to === TO_NONE
      ? TO_NONE
      : notify.map(({ to, when, format, output, stderr, secret }) =>
          when === "failure" && secret === "" && (format ?? output ?? stderr) === undefined
            ? to
            : withoutEmpty({ to, when, format, output, stderr, secret }),
        ),
  after: (after) => after.map(({ job, when }) => (when === "success" ? job : { job, when })),
  array: (array) =>
    withoutEmpty({
      ...itemsOf(array),
      max_parallel: array.maxParallel === 0 ? undefined : array.maxParallel,
      max_failures: array.maxFailures,
      placeholders: array.placeholders,
      columns: array.columns,
      batch: array.batch,
      only: isListedAtStart(array) ? [] : array.only,
    }),
  concurrency: (concurrency) => (concurrency.overlap === "queue" ? concurrency.key : concurrency),
};

function itemsOf({ count, items, itemsFrom, itemsHash, allNodes }: ArraySpec): Values {
  if (itemsFrom !== undefined) return { items_from: itemsFrom };
  if (allNodes) return { all_nodes: true };
  return { count: items.length === 0 ? count : undefined, items, items_hash: itemsHash };
}

/** Prints valid UTF-8 as text and anything else as base64. */
function contentOf(base64: string): string | { readonly base64: string } {
  if (base64 === "" || base64 === REDACTED) return base64;
  const bytes = Buffer.from(base64, "base64");
  const text = bytes.toString("utf8");
  return Buffer.from(text, "utf8").equals(bytes) ? text : { base64 };
}
