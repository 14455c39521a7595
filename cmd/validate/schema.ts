import { SCHEMA_KINDS, schemaText } from "../../engine/documents/schema-files.ts";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { oneOf } from "../jobs/submit/spec-values.ts";

export const schema = command({
  name: "schema",
  summary: "Print the JSON Schema of job, flow, apply, template or node files",
  operation: "local",
  examples: ["nl schema job >job.schema.json", "nl schema node"],
  positionals: { name: "KIND", min: 1, max: 1 },
  run: async (args, world) => {
    world.out(await schemaText(oneOf("KIND", firstArgument(args), SCHEMA_KINDS)));
  },
});
