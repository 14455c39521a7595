import { z } from "zod";
import { isMapping } from "../lib/collections/is-mapping.ts";
import type { SpecDocument, Written } from "./document-error.ts";
import { mapping } from "./flows/each-job.ts";
import { ARGUMENT_LISTS, anyDocument, EXTENSION_KEY } from "./published-schemas.ts";
import { PLACEHOLDER } from "./templates/placeholder.ts";

type At = { readonly path: readonly string[]; readonly written: Written };

/**
 * Rewrites the short forms of a job, flow, template or apply file, as the schemas of its fields
 * direct: a number becomes the text that was written, one value becomes a list, and keys that start
 * with `x-` are dropped. Parsers and stored documents therefore know one form of each field. An
 * invalid value is left for the parser to explain.
 */
export function canonicalDocument(document: SpecDocument): SpecDocument {
  const { value, written } = document;
  // Without a job, `resources` has named resources, whose keys are not fields.
  const isJob = ["run", "command", "type"].some((field) => field in mapping(value));
  const schema = isJob ? anyDocument : WITHOUT_JOB;
  return { ...document, value: canonical(schema, value, { path: [], written }) };
}

const WITHOUT_JOB = anyDocument.extend({ resources: z.unknown() });

const containers = new WeakMap<z.core.$ZodType, ReturnType<typeof containersOf>>();

function canonical(schema: z.core.$ZodType, value: unknown, at: At): unknown {
  const { list, fields, named } = containers.getOrInsertComputed(schema, containersOf);
  if (Array.isArray(value)) return value.map((one, i) => member(list?.element, [`${i}`, one], at));
  if (!isMapping(value)) return canonicalScalar(value, { schema, list }, at);
  const entries: [string, unknown][] = [];
  for (const key of Object.keys(value)) {
    // Where the user chooses the keys, `x-ray` is a name.
    if (fields !== undefined && EXTENSION_KEY.test(key)) continue;
    const inner = fields && Object.hasOwn(fields, key) ? fields[key] : named;
    entries.push([key, member(inner, [key, value[key]], at)]);
  }
  return Object.fromEntries(entries);
}

function member(
  schema: z.core.$ZodType | undefined,
  [key, value]: readonly [string, unknown],
  { path, written }: At,
): unknown {
  if (schema === undefined) return value;
  const isText = typeof value === "string";
  if (isText && containers.getOrInsertComputed(schema, containersOf).list === undefined)
    return value;
  return canonical(schema, value, { path: [...path, key], written });
}

function canonicalScalar(
  value: unknown,
  { schema, list }: { readonly schema: z.core.$ZodType; readonly list: z.ZodArray | undefined },
  { path, written }: At,
): unknown {
  if (typeof value !== "number" && typeof value !== "string") return value;
  const text = typeof value === "string" ? value : (written(path) ?? `${value}`);
  const lists = list && takesOneValue(path.at(-1) ?? "", text) ? [[text], [value]] : [];
  return [value, text, ...lists].find((form) => z.safeParse(schema, form).success) ?? value;
}

const ONE_PLACEHOLDER = new RegExp(`^${PLACEHOLDER.source}$`);

/** A parameter supplies the whole list of `items`. */
const takesOneValue = (field: string, text: string): boolean =>
  text !== "" && !ARGUMENT_LISTS.has(field) && !(field === "items" && ONE_PLACEHOLDER.test(text));

function containersOf(schema: z.core.$ZodType) {
  const forms = formsOf(schema);
  return {
    list: forms.find((form) => form instanceof z.ZodArray),
    fields: forms.find((form) => form instanceof z.ZodObject)?.shape,
    named: forms.find((form) => form instanceof z.ZodRecord)?.valueType,
  };
}

function formsOf(schema: z.core.$ZodType): readonly z.core.$ZodType[] {
  if (schema instanceof z.ZodUnion) return schema.options.flatMap(formsOf);
  const isWrapper = schema instanceof z.ZodOptional || schema instanceof z.ZodDefault;
  return isWrapper ? formsOf(schema.unwrap()) : [schema];
}
