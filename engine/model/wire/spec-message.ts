import { err, ok, type Result } from "../../lib/result.ts";
import type { Values } from "../job-fields/field.ts";
import { ALL_FIELDS, NEWER_FIELDS, valueIn } from "../job-fields/field-list.ts";
import {
  CONDITIONS,
  type JobSpec,
  OVERLAPS,
  type Resources,
  type RetryPolicy,
  WHENS,
} from "../job-spec.ts";

/**
 * The shape of the generated `JobSpec` message, which this layer may not import. The compiler compares
 * the two wherever one is passed as the other, so a field that is missing from either does not compile.
 */
export type SpecMessage = OnWire<
  Omit<JobSpec, "resources" | "retries"> & Required<Resources> & { retries: RetryPolicy | null }
>;

/** Protobuf has mutable lists, strings for choices, and undefined for null. */
type OnWire<T> = T extends string
  ? string
  : T extends null
    ? undefined
    : T extends readonly (infer Item)[]
      ? OnWire<Item>[]
      : T extends object
        ? { -readonly [Key in keyof T]: OnWire<T[Key]> }
        : T;

/** Newer fields whose default is not protobuf's zero value, but is sent as that. */
const SENT_AS_ZERO = NEWER_FIELDS.map(({ key, field }) => ({
  key,
  value: field.default,
  zero: zeroFor(field.default),
})).filter(({ value, zero }) => value !== zero);

function zeroFor(value: unknown): unknown {
  if (typeof value === "string") return "";
  if (typeof value === "number") return 0;
  return value ?? undefined;
}

const CHOICES = ALL_FIELDS.filter(({ field }) => field.type === "choice");

const NO_RETRIES = { count: 0, backoffMillis: 0, maxBackoffMillis: 0, onExit: [], notOnExit: [] };

/**
 * The one conversion for the log, clients and the task host. The message shares its lists and maps with
 * the spec, so it must not be modified. Maps keep their key order: sort them for canonical bytes.
 */
export function specToMessage(spec: JobSpec): SpecMessage {
  const { resources, ...rest } = spec;
  const message: Record<string, unknown> = Object.assign(rest, resources);
  message["memoryMaxBytes"] ??= 0;
  for (const { key, value, zero } of SENT_AS_ZERO) {
    if (message[key] === value) message[key] = zero;
  }
  return message as SpecMessage;
}

/** The error is one sentence. This checks only the types: `engine/documents` validates the values. */
export function specFromMessage(message: SpecMessage): Result<JobSpec, string> {
  const { cpuMillis, memoryBytes, memoryMaxBytes, pids, ...rest } = message;
  const spec: Record<string, unknown> = rest;
  spec["resources"] = { cpuMillis, memoryBytes, memoryMaxBytes, pids } satisfies Resources;
  spec["retries"] ??= NO_RETRIES;
  for (const { key, value, zero } of SENT_AS_ZERO) {
    if (spec[key] === zero) spec[key] = value;
  }
  const error = unknownChoice(spec) ?? unknownNestedChoice(message);
  return error === null ? ok(spec as JobSpec) : err(error);
}

function unknownChoice(spec: Values): string | null {
  for (const entry of CHOICES) {
    const { field, path } = entry;
    const value = valueIn(spec, entry);
    if (field.type === "choice" && !isOneOf(field.choices, value)) return unknown(path, value);
  }
  return null;
}

function unknownNestedChoice({ after, notify, concurrency }: SpecMessage): string | null {
  const wrong =
    after.find(({ when }) => !isOneOf(CONDITIONS, when)) ??
    notify.find(({ when }) => !isOneOf(WHENS, when));
  if (wrong !== undefined) return unknown("when", wrong.when);
  return concurrency === undefined || isOneOf(OVERLAPS, concurrency.overlap)
    ? null
    : unknown("overlap", concurrency.overlap);
}

const isOneOf = (choices: readonly unknown[], value: unknown): boolean => choices.includes(value);

const unknown = (name: string, value: unknown): string =>
  `the spec has an unknown ${name}: ${value}`;
