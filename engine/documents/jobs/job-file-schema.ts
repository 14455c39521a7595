import { z } from "zod";
import { unreachable } from "../../lib/assert.ts";
import type { Field, Fields, GroupField, ListField } from "../../model/job-fields/field.ts";
import type { CustomKey } from "../../model/job-fields/field-list.ts";
import { describeField } from "../../model/job-fields/format-value.ts";
import { JOB_FIELDS } from "../../model/job-fields/job-fields.ts";
import { DURATION_TEXT } from "../durations.ts";
import { CPU_TEXT, SIZE_TEXT } from "../sizes.ts";
import { CUSTOM_SYNTAX } from "./custom-syntax.ts";
import { FIELD_DESCRIPTIONS } from "./field-descriptions.ts";

/**
 * `parse` leaves open the fields whose parsers explain a wrong shape better than zod does. `publish`
 * spells out and describes every field, for OpenAPI and editors.
 */
type Purpose = "parse" | "publish";

/** The shape of a job file, derived from the table of job fields. */
export function jobFileSchema(purpose: Purpose): z.ZodObject {
  const run = z.string().optional();
  const { name, command, ...rest } = shapeOf(JOB_FIELDS, purpose);
  return z.strictObject({
    name,
    command,
    run: purpose === "parse" ? run : run.describe(FIELD_DESCRIPTIONS["run"] ?? ""),
    ...rest,
  });
}

function shapeOf(fields: Fields, purpose: Purpose): Record<string, z.ZodType> {
  const shape: Record<string, z.ZodType> = {};
  for (const [key, field] of Object.entries(fields)) {
    if (field.name === undefined) continue;
    const schema = fieldSchema(key, field, purpose).optional();
    shape[field.name] = purpose === "parse" ? schema : schema.describe(describeField(field));
  }
  return shape;
}

const text = z.string();
const texts = z.array(text);
const textList = z.array(text.min(1, "must not be empty")).min(1, "must not be an empty list");
const mapping = z.record(text, text);
const amounts = z.record(text, z.union([z.number(), text]));

export const NUMBER_SCHEMAS = {
  // Any other number needs a unit.
  duration: z.union([text.regex(DURATION_TEXT), z.literal(0)]),
  size: z.union([text.regex(SIZE_TEXT), z.number()]),
  cpu: z.union([text.regex(CPU_TEXT), z.number()]),
} as const;

function listSchema({ acceptsMapping, hasAmounts }: ListField): z.ZodType {
  return acceptsMapping ? z.union([texts, hasAmounts ? amounts : mapping]) : texts;
}

function fieldSchema(key: string, field: Field, purpose: Purpose): z.ZodType {
  switch (field.type) {
    case "text":
      return field.acceptsList ? z.union([text, textList]) : text;
    case "boolean":
      return z.boolean();
    case "number":
      return purpose === "parse"
        ? z.number()
        : z.int().min(Math.min(field.min, field.default)).max(field.max);
    case "duration":
    case "size":
    case "cpu":
      return purpose === "parse" ? z.unknown() : NUMBER_SCHEMAS[field.type];
    case "choice":
      return z.enum(field.choices);
    case "list":
      return listSchema(field);
    case "mapping":
      return mapping;
    case "exit-codes":
      return z.array(z.number());
    case "group":
      return groupSchema(field, purpose);
    case "custom": {
      const { schema, checksShape } = CUSTOM_SYNTAX[key as CustomKey];
      return checksShape && purpose === "parse" ? z.unknown() : schema;
    }
    default:
      return unreachable(field);
  }
}

function groupSchema({ fields, shorthand }: GroupField, purpose: Purpose): z.ZodType {
  const members = z.strictObject(shapeOf(fields, purpose));
  if (shorthand === undefined) return members;
  // A union would report a wrong member as "neither a number nor a mapping".
  return purpose === "parse"
    ? z.preprocess((value) => (typeof value === "number" ? { [shorthand]: value } : value), members)
    : z.union([z.number(), members]);
}
