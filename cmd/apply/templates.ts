import type { Client } from "../../engine/client/client.ts";
import { specError } from "../../engine/documents/jobs/spec-error.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { DesiredResource, Section } from "./desired-resource.ts";

/** Job files with parameters. They are applied before the resources that may use them. */
export const templates: Section = {
  noun: "template",
  read: async (name, value, written) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      return err(specError("", "must be a mapping of fields", "run: echo hello"));
    }
    const { parseTemplate } = await import("../../engine/documents/templates/template.ts");
    const parsed = parseTemplate(value as Readonly<Record<string, unknown>>, written);
    return parsed.ok ? ok(desiredFor(name, value)) : parsed;
  },
  ownNames: async (client) => {
    const [me, { templates: known }] = [
      orFail(await client.whoAmI()),
      orFail(await client.listTemplates()),
    ];
    return known.filter(({ principal }) => principal === `user/${me.user}`).map(({ name }) => name);
  },
  remove: async (client, name) => {
    orFail(await client.removeTemplate(name));
  },
};

function desiredFor(name: string, document: object): DesiredResource {
  const request = { name, definition: JSON.stringify(document) };
  return {
    plan: async (client) => {
      const { version, unchanged } = orFail(
        await client.putTemplate({ ...request, onlyCheck: true }),
      );
      if (unchanged) return { change: "same", fields: [], note: "" };
      if (version === 1) return { change: "created", fields: [], note: "" };
      const fields = await changedFields(client, name, document);
      return { change: "changed", fields, note: `version ${version}` };
    },
    apply: async (client) => {
      orFail(await client.putTemplate(request));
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
