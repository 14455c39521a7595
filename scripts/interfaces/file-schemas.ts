import { z } from "zod";
import { SETTINGS, type Setting } from "../../cmd/agent/settings/settings.ts";
import { SECTIONS } from "../../cmd/apply/sections.ts";
import {
  ARGUMENT_LISTS,
  EXTENSION_KEY,
  flowFile,
  jobFile,
  projectField,
  scheduleDocument,
  templateDocument,
  templateFile,
} from "../../engine/documents/published-schemas.ts";
import { resourceDocument } from "../../engine/documents/resource-document.ts";
import type { SchemaKind } from "../../engine/documents/schema-files.ts";
import { assert } from "../../engine/lib/assert.ts";
import { isMapping } from "../../engine/lib/collections/is-mapping.ts";

const SECTION_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  resources: resourceDocument,
  templates: templateDocument,
  schedules: scheduleDocument,
};

const applyFile = z
  .strictObject(
    Object.fromEntries(
      [...SECTIONS].map(([name, { noun }]) => {
        const resource = SECTION_SCHEMAS[name];
        assert(resource !== undefined, `the section ${name} has no row in SECTION_SCHEMAS`);
        return [name, z.record(z.string(), resource).optional().describe(`Each ${noun}, by name`)];
      }),
    ),
  )
  .extend({ project: projectField.optional() });

const nodeFile = z
  .strictObject(
    Object.fromEntries(
      Object.entries(SETTINGS).map(([name, setting]) => [
        name,
        settingSchema(setting).optional().describe(setting.description),
      ]),
    ),
  )
  // Every line of the file may be commented out.
  .nullable();

const oneIsRequired = (...names: readonly string[]) => ({
  anyOf: names.map((name) => ({ required: [name] })),
});

const FILES: Readonly<Record<SchemaKind, z.ZodType>> = {
  job: jobFile.meta(oneIsRequired("run", "command", "type")),
  flow: flowFile.meta(oneIsRequired("jobs", "type")),
  apply: applyFile,
  template: templateFile.meta(oneIsRequired("run", "command", "jobs")),
  node: nodeFile,
};

/** The text of `proto/schemas/KIND.json`. Draft 7 is the version that all editors support. */
export function fileSchema(kind: SchemaKind): string {
  const { $schema, ...schema } = z.toJSONSchema(FILES[kind], { target: "draft-07", io: "input" });
  const whole = { $schema, title: `nl ${kind} file`, ...schema };
  return `${JSON.stringify(kind === "node" ? whole : withShortForms(whole, ""), null, 2)}\n`;
}

/** Adds the forms that `canonicalDocument` rewrites. `field` is the property that has the node. */
function withShortForms(node: unknown, field: string): unknown {
  if (Array.isArray(node)) return node.map((one) => withShortForms(one, field));
  if (!isMapping(node) || field === "propertyNames") return node;
  const schema = Object.fromEntries(
    Object.entries(node).map(([key, inner]) => [key, withShortForms(inner, key)]),
  );
  const { type, description, items, ...rest } = schema;
  if (type === "string" && !("enum" in rest || "const" in rest || "pattern" in rest)) {
    return { description, anyOf: [{ type, ...rest }, { type: "number" }] };
  }
  if (type === "object" && rest["additionalProperties"] === false) {
    return { ...schema, patternProperties: { [EXTENSION_KEY.source]: {} } };
  }
  const hasScalars = isMapping(items) && !("$ref" in items) && items["type"] !== "object";
  if (type !== "array" || !hasScalars || ARGUMENT_LISTS.has(field)) return schema;
  return { description, anyOf: [{ type, items, ...rest }, items] };
}

/** A value is read as the text of its flag, and may come from a variable, so any scalar will do. */
function settingSchema({ repeats, valueHint }: Setting): z.ZodType {
  if (valueHint === undefined) return z.boolean();
  const scalars = [z.string(), z.number(), z.boolean()];
  const isList = repeats || valueHint === "LIST";
  return z.union(isList ? [...scalars, z.array(z.union(scalars))] : scalars);
}
