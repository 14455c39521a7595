import { basename } from "node:path";
import { mapping } from "../../engine/documents/flows/each-job.ts";
import { withWrittenValues } from "../../engine/documents/templates/written-values.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import { withClient } from "../connection/with-client.ts";
import { inputName } from "../jobs/submit/locate-error.ts";
import { readDocumentFile } from "../jobs/submit/spec-file.ts";
import { Uploads } from "../uploads/uploads.ts";
import { checkDocument } from "../validate/check-document.ts";

export const templateApply = command({
  name: "apply",
  summary: "Create or update templates from job or flow files with parameters",
  operation: "Templates.PutTemplate",
  examples: [
    "nl template apply resize.yaml",
    "nl template apply templates/*.yaml",
    "nl template apply --name resize - < job.yaml",
  ],
  args: {
    name: valueFlag("NAME", "Template name (default: taken from the file name)"),
  },
  positionals: { name: "FILE", min: 1, max: 1_000 },
  run: (args, world) => {
    const files = args.positionals;
    const { name } = args;
    if (name !== undefined && files.length > 1) {
      throw new UsageError(
        "--name applies to a single template",
        "omit it: each template is named after its file",
      );
    }
    if (name === undefined && files.includes("-")) {
      throw new UsageError("a template from standard input needs a name", "--name NAME");
    }
    return withClient({ args, world }, async (client) => {
      for (const file of files) {
        const uploads = new Uploads({ args, world }, "fixed-times");
        const read = await readDocumentFile(file, world);
        checkDocument(read, inputName(file), args);
        const document = await uploads.packDocument(read, file);
        const called = name ?? basename(file).replace(/\.(?:ya?ml|json)$/, "");
        const definition = JSON.stringify(withWrittenValues(document.value, document.written));
        orFail(await client.putTemplate({ name: called, definition, onlyCheck: true }));
        await uploads.send(client);
        const put = orFail(await client.putTemplate({ name: called, definition }));
        const change = put.unchanged ? "is unchanged" : `has version ${put.version}`;
        const verb = mapping(document.value)["jobs"] === undefined ? "submit" : "flow run";
        const use = `${programName(world.env)} ${verb} --type ${called}`;
        world.err(`template ${called} ${change}: ${use}\n`);
      }
    });
  },
});
