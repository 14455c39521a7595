import { z } from "zod";
import { jobFileSchema } from "../documents/jobs/job-file-schema.ts";
import { unreachable } from "../lib/assert.ts";
import type { AnyColumn, Columns, JsonOf, Rules, Shape } from "./record-table.ts";
import { spec } from "./spec-schema.ts";

const definition = jobFileSchema("publish").meta({
  id: "JobDefinition",
  description: "The job as a job file, without default values",
});

/** OpenAPI refers to a component only if each use has the same schema object. */
const schemas = new Map<Shape, z.ZodType>();

/** The strict schema of a record. */
export const schemaOf = <Table extends AnyColumn>(table: Table) =>
  columnSchema(table.rules) as z.ZodType<JsonOf<Table>>;

export const fieldSchemas = (columns: Columns): Record<string, z.ZodType> =>
  Object.fromEntries(Object.entries(columns).map(([key, column]) => [key, schemaOf(column)]));

function columnSchema({ shape, absent, description, isDescribedLast }: Rules): z.ZodType {
  const described = (schema: z.ZodType) => (description ? schema.describe(description) : schema);
  const schema = schemas.getOrInsertComputed(shape, shapeSchema);
  if (absent?.json === null) return described(schema.nullable());
  if (absent === undefined || absent.json !== undefined) return described(schema);
  return isDescribedLast ? described(schema.optional()) : described(schema).optional();
}

function shapeSchema(shape: Shape): z.ZodType {
  switch (shape.kind) {
    case "text":
      return z.string();
    case "number":
      return z.number();
    case "boolean":
      return z.boolean();
    case "time":
      return z.iso.datetime();
    case "unknown":
      return z.unknown();
    case "spec":
      return spec;
    case "definition":
      return definition;
    case "choice":
      return z.enum(shape.choices);
    case "list":
      return z.array(columnSchema(shape.item));
    case "mapping":
      return z.record(z.string(), columnSchema(shape.item));
    case "record": {
      const record = z.strictObject(fieldSchemas(shape.columns));
      return shape.id === undefined ? record : record.meta({ id: shape.id });
    }
    default:
      return unreachable(shape);
  }
}
