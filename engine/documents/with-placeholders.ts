import { z } from "zod";
import { PLACEHOLDER } from "./templates/placeholder.ts";

const placeholder = z
  .string()
  .regex(new RegExp(PLACEHOLDER.source))
  .meta({ id: "Placeholder", description: "Text that contains the placeholder of a parameter" });

/** The same schema, in which a placeholder may stand for any number, boolean, choice or unit. */
function withPlaceholders(schema: z.ZodType): z.ZodType {
  const open = rebuilt(schema);
  return schema.description === undefined ? open : open.describe(schema.description);
}

export const shapeWithPlaceholders = (shape: z.core.$ZodShape): Record<string, z.ZodType> =>
  Object.fromEntries(Object.entries(shape).map(([name, one]) => [name, inner(one)]));

function rebuilt(schema: z.ZodType): z.ZodType {
  if (schema instanceof z.ZodOptional) return inner(schema.unwrap()).optional();
  if (schema instanceof z.ZodArray) return z.array(inner(schema.element));
  if (schema instanceof z.ZodRecord) return z.record(z.string(), inner(schema.valueType));
  if (schema instanceof z.ZodObject) return z.strictObject(shapeWithPlaceholders(schema.shape));
  if (schema instanceof z.ZodUnion) {
    const options = schema.options.map(inner);
    const flat = options.flatMap((one) => (one instanceof z.ZodUnion ? one.options : [one]));
    return z.union([...new Set(flat)]);
  }
  const isAnyText = schema instanceof z.ZodString && schema.format === null;
  return isAnyText ? schema : z.union([schema, placeholder]);
}

/** zod types the members of a schema as its core type, although they are classic schemas. */
const inner = (schema: z.core.$ZodType): z.ZodType => withPlaceholders(schema as z.ZodType);
