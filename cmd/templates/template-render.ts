import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import { specToMessage } from "../../engine/model/wire/spec-message.ts";
import { definitionOf } from "../../engine/records/definition.ts";
import { type Args, firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { isJsonFormat, outputFormat } from "../print/print.ts";
import { yamlText } from "../print/yaml-text.ts";
import { Uploads } from "../uploads/uploads.ts";
import { readParameters, TYPE_ARGS, wantedSpec } from "./type-flags.ts";
import { clusterTemplates, orLocate } from "./typed-jobs.ts";

const { param, payload } = TYPE_ARGS;

const FLAGS = { param, payload };

type TemplateRenderArgs = Args<typeof FLAGS>;

export const templateRender = command({
  name: "render",
  summary: "Print the job or flow file that a template produces, without submitting it",
  operation: "Templates.RenderTemplate",
  examples: ["nl template render test_sleep -p seconds=5 > job.yaml"],
  args: FLAGS,
  positionals: { name: "NAME[@VERSION]", min: 1, max: 1 },
  run: async (args, world) => {
    const typed = { ...args, type: firstArgument(args) };
    const own = () => plainSpec([]);
    const uploads = new Uploads({ args, world });
    const wanted = await wantedSpec({ args: typed, world, uploads, own });
    return withClient({ args, world }, async (client) => {
      const { isFlow } = orFail(await client.getTemplate(firstArgument(args)));
      const job = isFlow
        ? await renderedFlow({ args, world })
        : definitionOf(specToMessage(await wanted(client)));
      // The printed file names a large payload by its hash.
      await uploads.send(client);
      const isJson = isJsonFormat(outputFormat(args));
      world.out(isJson ? `${JSON.stringify(job)}\n` : yamlText(job));
    });
  },
});

/** The flow file that the template in the first argument produces with the values of `-p`. */
async function renderedFlow(
  context: CommandContext<TemplateRenderArgs>,
): Promise<Readonly<Record<string, unknown>>> {
  const { args } = context;
  const type = firstArgument(args);
  if (args.payload !== undefined) {
    throw new UsageError(`template ${type} is a flow, which takes no payload`, "-p NAME=VALUE");
  }
  const { readFlow } = await import("../../engine/documents/flows/read-flow.ts");
  const given = readParameters(args.param ?? []);
  const flow = await readFlow(
    { type },
    { given, written: () => null, find: clusterTemplates(context) },
  );
  return orLocate(flow, { lineOf: () => 0 }, { where: `template ${type}` }).fields;
}
