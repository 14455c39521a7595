import type { Client } from "../../engine/client/client.ts";
import { inBatches } from "../../engine/lib/collections/in-batches.ts";
import type { Result } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { toYaml } from "../../engine/lib/text/to-yaml.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { REDACTED } from "../../engine/model/jobs/redacted.ts";
import { fieldChanges } from "../apply/field-changes.ts";
import { TO_PRINT_CRONTAB } from "../cli/alternatives.ts";
import { type Args, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { type Format, isJsonFormat, outputFormat } from "../print/print.ts";
import { changeFlag, selectChange } from "./changes/earlier-definition.ts";
import { readableDefinition } from "./readable-definition.ts";
import { shortForm } from "./short-form.ts";

const READS_AT_ONCE = 16;
/** A quarter of the limit of a document, which leaves space for the indentation. */
const DOCUMENT_BYTES = 64 * 1024;
const REMEDY = "move it to a secret before you commit the file (nl help secrets)";
/** Such as `--passphrase-file`, whose value is a path. */
const FILE_FLAG = /--[\w-]{1,40}-file(?![\w-])/g;

const FLAGS = {
  all: switchFlag("Print every schedule"),
  before: changeFlag("Print the definition before change N of nl schedule changes"),
};

type ScheduleExportArgs = Args<typeof FLAGS>;

export const scheduleExport = command({
  name: "export",
  summary: "Print schedules as a short file for nl apply",
  operation: "Schedules.GetSchedule",
  examples: [
    "nl schedule export nightly > nightly.yaml",
    "nl schedule export etl report",
    "nl schedule export --all > schedules.yaml",
  ],
  args: FLAGS,
  positionals: { name: "NAME", min: 1, max: 10_000, orFlags: ["all"] },
  foreign: {
    "--crontab": TO_PRINT_CRONTAB,
    "--cron": TO_PRINT_CRONTAB,
    "--format": `use -o yaml or -o json; ${TO_PRINT_CRONTAB}`,
  },
  run: usingClient(async (client, { args, world }) => {
    const number = args.before ?? null;
    const names = givenNames(args, number);
    const isAll = names === null;
    const format = outputFormat(args);
    const definitions: [string, Values][] = [];
    let code = 0;
    for await (const [name, stored] of readAll(client, names, number)) {
      if (isAll && !stored.ok && stored.error.code === "forbidden") {
        reportError(stored.error, world, format);
        code = EXIT_PARTLY_FAILED;
        continue;
      }
      const definition = isJsonFormat(format) ? orFail(stored) : shortForm(name, orFail(stored));
      definitions.push([name, definition]);
      world.err(credentialWarning(name, definition));
    }
    world.out(exportText(definitions, { format, isAll }));
    return code;
  }),
});

/** Null for `--all`. */
function givenNames(args: ScheduleExportArgs, number: number | null): readonly string[] | null {
  const [names, isAll] = [args.positionals, args.all === true];
  if (isAll === names.length > 0) throw new UsageError("specify either names or --all");
  if (number !== null && names.length !== 1)
    throw new UsageError("--before takes one schedule", "each schedule numbers its own changes");
  return isAll ? null : names;
}

type Read = readonly [string, Result<Values, NlError>];

/** With null, every schedule, except one that is removed meanwhile. */
async function* readAll(
  client: Client,
  given: readonly string[] | null,
  number: number | null,
): AsyncGenerator<Read> {
  const names = given ?? (await allNames(client));
  const read = async (name: string): Promise<Read> => [
    name,
    await definitionOf(client, name, number),
  ];
  for (let at = 0; at < names.length; at += READS_AT_ONCE) {
    const some = await Promise.all(names.slice(at, at + READS_AT_ONCE).map(read));
    yield* some.filter(([, one]) => given !== null || one.ok || one.error.code !== "not_found");
  }
}

const allNames = async (client: Client): Promise<readonly string[]> =>
  orFail(await client.listSchedules())
    .schedules.flatMap(({ definition }) => definition?.name ?? [])
    .sort();

async function definitionOf(
  client: Client,
  name: string,
  number: number | null,
): Promise<Result<Values, NlError>> {
  if (number === null) {
    const found = await client.getSchedule(name);
    return found.ok ? readableDefinition(name, found.value.schedule, "export") : found;
  }
  const changes = orFail(await client.getScheduleChanges(name));
  return readableDefinition(name, orFail(selectChange(changes, { name, number })).before, "export");
}

function exportText(
  definitions: readonly (readonly [string, Values])[],
  { format, isAll }: { readonly format: Format; readonly isAll: boolean },
): string {
  const file = { schedules: Object.fromEntries(definitions) };
  if (isJsonFormat(format)) return `${JSON.stringify(file)}\n`;
  return isAll ? yamlStream(definitions) : toYaml(file);
}

/** `nl apply` limits the size of each document. */
function yamlStream(definitions: readonly (readonly [string, Values])[]): string {
  const bytesOf = ([, definition]: readonly [string, Values]): number =>
    Buffer.byteLength(toYaml(definition));
  const limits = { countMax: definitions.length, bytesMax: DOCUMENT_BYTES, bytesOf };
  const [first = [], ...others] = inBatches(definitions, limits);
  return [first, ...others]
    .map((some) => toYaml({ schedules: Object.fromEntries(some) }))
    .join("---\n");
}

function credentialWarning(name: string, definition: Values): string {
  const fields = cleanLine(credentialFields(definition).join(", "));
  return fields && `warning: ${name} may have a credential in ${fields}; ${REMEDY}\n`;
}

/** The fields that a preview would mask, except for email addresses and the names of files. */
function credentialFields(definition: Values): readonly string[] {
  const fields = JSON.parse(JSON.stringify(definition), (_, value) =>
    typeof value === "string"
      ? value.replace(/^mailto:.*/s, "none").replace(FILE_FLAG, "--file")
      : value,
  );
  return fieldChanges({}, fields)
    .filter(({ after }) => JSON.stringify(after).includes(REDACTED))
    .map(({ field }) => field);
}
