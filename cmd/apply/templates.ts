import type { Client } from "../../engine/client/client.ts";
import type { Written } from "../../engine/documents/document-error.ts";
import { specError } from "../../engine/documents/jobs/spec-error.ts";
import type { Template } from "../../engine/documents/templates/template.ts";
import type { TemplateTypeError } from "../../engine/documents/templates/typed-jobs.ts";
import { withWrittenValues } from "../../engine/documents/templates/written-values.ts";
import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { USER_LIMITS } from "../../engine/model/users/user-limits.ts";
import { orFail } from "../cli/nl-failure.ts";
import { rejectDependencies } from "../flows/reject-dependencies.ts";
import { type DesiredResource, type Section, withOwner } from "./desired-resource.ts";

/** Job files with parameters. They are applied before the resources that may use them. */
export const templates: Section = {
  noun: "template",
  isShared: true,
  limits: { user: USER_LIMITS.templates },
  read: async (name, value, { written, find }) => {
    const { checkTemplate } = await import("../../engine/documents/templates/check-template.ts");
    const parsed = await parseTemplateIn(value, written);
    if (!parsed.ok) return parsed;
    const sample = await checkTemplate(parsed.value, find);
    if (!sample.ok) return sample;
    const definition = JSON.stringify(withWrittenValues(value, written));
    const reserves =
      sample.value?.jobs.flatMap(({ spec }) => spec.reserve) ?? reservedBy(parsed.value);
    return (
      (await rejectDependencies(sample.value)) ?? ok({ ...desiredFor(name, definition), reserves })
    );
  },
  // Version 0 is built in.
  list: async (client) =>
    orFail(await client.listTemplates())
      .templates.filter(({ version }) => version > 0)
      .map(withOwner),
  describe: async (client, name) => ({
    fields: JSON.parse(orFail(await client.getTemplate(name)).definition),
    loses: ["all its versions"],
  }),
  remove: async (client, name) => {
    orFail(await client.removeTemplate(name));
  },
};

export async function parseTemplateIn(
  value: unknown,
  written: Written,
): Promise<Result<Template, TemplateTypeError>> {
  const { parseTemplate } = await import("../../engine/documents/templates/template.ts");
  const parsed = isMapping(value)
    ? parseTemplate(value, written)
    : err(specError("", "must be a mapping of fields", "run: echo hello"));
  return parsed.ok ? parsed : err({ kind: "written", path: [], cause: parsed.error });
}

const reservedBy = ({ job: { reserve = [] } }: Template): readonly string[] =>
  isMapping(reserve) ? Object.keys(reserve) : [reserve].flat().map(String);

function desiredFor(name: string, definition: string): DesiredResource {
  const request = { name, definition };
  return {
    plan: async (client, { takeOver }) => {
      const { version, unchanged } = orFail(
        await client.putTemplate({ ...request, takeOver, onlyCheck: true }),
      );
      const after = () => JSON.parse(definition);
      if (unchanged) return { change: "same", fields: [], note: "", after };
      if (version === 1) return { change: "created", fields: [], note: "", after };
      const fields = await changedFields(client, name, after());
      return { change: "changed", fields, note: `version ${version}`, after };
    },
    apply: async (client, { project, takeOver }) => {
      orFail(await client.putTemplate({ ...request, project, takeOver }));
      return [];
    },
  };
}

async function changedFields(
  client: Client,
  name: string,
  document: object,
): Promise<readonly string[]> {
  const before: object = JSON.parse(orFail(await client.getTemplate(name)).definition);
  const names = new Set([...Object.keys(before), ...Object.keys(document)]);
  const textOf = (fields: object, field: string): string | undefined =>
    JSON.stringify(Reflect.get(fields, field));
  return [...names].filter((field) => textOf(before, field) !== textOf(document, field));
}
