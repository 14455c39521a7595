import { versioned } from "../../engine/records/versioned.ts";
import { command } from "../command.ts";
import { orFail } from "../nl-failure.ts";
import { formatOf, isJsonFormat } from "../print.ts";
import { withClient } from "../with-client.ts";
import { yamlText } from "../yaml-text.ts";

export const templateGet = command({
  name: "get",
  summary: "Print a template in the format that nl template apply reads",
  examples: ["nl template get resize > resize.yaml", "nl template get resize@2"],
  positionals: { name: "NAME[@VERSION]", min: 1, max: 1 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const { definition, ...template } = orFail(await client.getTemplate(invocation.first()));
      const document: unknown = JSON.parse(definition);
      if (isJsonFormat(formatOf(invocation))) {
        world.out(`${JSON.stringify(versioned({ ...template, definition: document }))}\n`);
      } else {
        world.out(yamlText(document));
      }
      return 0;
    }),
});
