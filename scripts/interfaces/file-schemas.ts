import { z } from "zod";
import { SETTINGS, type Setting } from "../../cmd/agent/settings/settings.ts";
import { SECTIONS } from "../../cmd/apply/sections.ts";
import {
  flowFile,
  jobFile,
  scheduleDocument,
  templateDocument,
  templateFile,
} from "../../engine/documents/published-schemas.ts";
import { resourceDocument } from "../../engine/documents/resource-document.ts";
import type { SchemaKind } from "../../engine/documents/schema-files.ts";
import { assert } from "../../engine/lib/assert.ts";

const SECTION_SCHEMAS: Readonly<Record<string, z.ZodType>> = {
  resources: resourceDocument,
  templates: templateDocument,
  schedules: scheduleDocument,
};

const applyFile = z.strictObject(
  Object.fromEntries(
    [...SECTIONS].map(([name, { noun }]) => {
      const resource = SECTION_SCHEMAS[name];
      assert(resource !== undefined, `the section ${name} has no row in SECTION_SCHEMAS`);
      return [name, z.record(z.string(), resource).optional().describe(`Each ${noun}, by name`)];
    }),
  ),
);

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
  return `${JSON.stringify({ $schema, title: `nl ${kind} file`, ...schema }, null, 2)}\n`;
}

/** A value is read as the text of its flag, and may come from a variable, so any scalar will do. */
function settingSchema({ repeats, valueHint }: Setting): z.ZodType {
  if (valueHint === undefined) return z.boolean();
  const scalars = [z.string(), z.number(), z.boolean()];
  const isList = repeats || valueHint === "LIST";
  return z.union(isList ? [...scalars, z.array(z.union(scalars))] : scalars);
}
