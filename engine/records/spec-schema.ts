import { z } from "zod";
import type { JobSpec } from "../../proto/gen/nl/v1/spec.ts";
import { unreachable } from "../lib/assert.ts";
import type { Field, Fields } from "../model/job-fields/field.ts";
import type { CustomKey } from "../model/job-fields/field-list.ts";
import { JOB_FIELDS } from "../model/job-fields/job-fields.ts";
import { CONDITIONS, OVERLAPS, WHENS } from "../model/job-spec.ts";
import { boolean, number, oneOf, text, texts } from "./schema-parts.ts";

const when = oneOf(WHENS);
const base64 = text.describe("Base64");

const CUSTOM_SCHEMAS: Readonly<Record<CustomKey, z.ZodType>> = {
  command: texts,
  stdin: base64,
  files: z.array(z.strictObject({ path: text, content: base64, executable: boolean })),
  volumes: z.array(z.strictObject({ source: text, target: text, readOnly: boolean })),
  secrets: z.array(z.strictObject({ name: text, variable: text })),
  resumes: boolean.optional(),
  callerEnv: text.optional(),
  result: text,
  notify: z.array(
    z.strictObject({
      to: text,
      when,
      secret: text,
      format: text.optional(),
      stderr: number.optional(),
      output: number.optional(),
    }),
  ),
  after: z.array(z.strictObject({ job: text, when: oneOf(CONDITIONS) })),
  array: z
    .strictObject({
      count: number,
      maxParallel: number,
      items: texts,
      only: z.array(number),
      itemsFrom: text.optional(),
      maxFailures: number.optional(),
      itemsHash: text.optional(),
      placeholders: boolean.optional(),
      allNodes: boolean.optional(),
      columns: number.optional(),
      batch: number.optional(),
    })
    .optional(),
  concurrency: z.strictObject({ key: text, overlap: oneOf(OVERLAPS) }).optional(),
};

/** The `JobSpec` message as JSON, derived from the table of job fields. */
export const spec = z.strictObject(shapeOf(JOB_FIELDS)).meta({
  id: "JobSpec",
  description: "A job's fields as in the gRPC API",
}) as z.ZodType as z.ZodType<JobSpec>;

function shapeOf(fields: Fields): Record<string, z.ZodType> {
  const entries = Object.entries(fields).flatMap(([key, field]) =>
    field.type === "group" && field.isFlatOnWire
      ? Object.entries(shapeOf(field.fields))
      : [[key, fieldSchema(key, field)]],
  );
  return Object.fromEntries(entries);
}

function fieldSchema(key: string, field: Field): z.ZodType {
  switch (field.type) {
    case "text":
      return text;
    case "boolean":
      return boolean;
    case "number":
    case "duration":
    case "size":
    case "cpu":
      return number;
    case "choice":
      // The default of a newer field is sent as the empty string.
      return oneOf(
        field.choices.map((one) => (field.level !== undefined && one === field.default ? "" : one)),
      );
    case "list":
      return texts;
    case "mapping":
      return z.record(text, text);
    case "exit-codes":
      return z.array(number);
    case "group":
      return z.strictObject(shapeOf(field.fields));
    case "custom":
      return CUSTOM_SCHEMAS[key as CustomKey];
    default:
      return unreachable(field);
  }
}
