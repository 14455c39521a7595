import type { Template } from "../../engine/client/client.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";

export const templateLs = command({
  name: "ls",
  summary: "List your templates and the built-in ones",
  operation: "Templates.ListTemplates",
  examples: ["nl template ls", "nl template ls -o wide"],
  run: usingClient(async (client, { args, world }) => {
    const { templates } = orFail(await client.listTemplates());
    printRows(templates, PRINTING, { args, world });
  }),
});

const parameterNames = (parameters: Template["parameters"]): string =>
  parameters.map(({ name }) => name).join(" ");

const PRINTING: Printing<Template> = {
  columns: [
    { title: "NAME", value: ({ name }) => name },
    { title: "VERSION", value: ({ version }) => (version === 0 ? "nl" : `${version}`) },
    {
      title: "NEEDS",
      value: ({ parameters }) => parameterNames(parameters.filter(({ required }) => required)),
    },
    { title: "TAKES", value: ({ parameters }) => parameterNames(parameters), isWide: true },
    { title: "DESCRIPTION", value: ({ description }) => description, shrinks: true },
  ],
  data: ({ definition: _, updatedAt, principal, ...template }) => ({
    ...template,
    updatedAt: updatedAt === 0 ? null : new Date(updatedAt).toISOString(),
    by: principal,
  }),
  name: ({ name }) => name,
};
