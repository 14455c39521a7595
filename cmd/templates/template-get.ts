import { versioned } from "../../engine/records/versioned.ts";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { isJsonFormat, outputFormat } from "../print/print.ts";
import { yamlText } from "../print/yaml-text.ts";

export const templateGet = command({
  name: "get",
  summary: "Print a template in the format that nl template apply reads",
  operation: "Templates.GetTemplate",
  examples: ["nl template get resize > resize.yaml", "nl template get resize@2"],
  positionals: { name: "NAME[@VERSION]", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const { definition, ...template } = orFail(await client.getTemplate(firstArgument(args)));
    const document: unknown = JSON.parse(definition);
    if (isJsonFormat(outputFormat(args))) {
      world.out(`${JSON.stringify(versioned({ ...template, definition: document }))}\n`);
    } else {
      world.out(yamlText(document));
    }
  }),
});
