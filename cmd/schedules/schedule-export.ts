import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { toYaml } from "../../engine/lib/to-yaml.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { hasHiddenValue, REDACTED } from "../../engine/model/redacted.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";
import { fieldChanges } from "../apply/field-changes.ts";
import { TO_PRINT_CRONTAB } from "../cli/alternatives.ts";
import { command, valueFlag } from "../cli/command.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { isJsonFormat, outputFormat } from "../print/print.ts";
import { changeNumber, selectChange } from "./changes/earlier-definition.ts";
import { shortForm } from "./short-form.ts";

const REMEDY = "move it to a secret before you commit the file (nl help secrets)";
/** Such as `--passphrase-file`, whose value is a path. */
const FILE_FLAG = /--[\w-]{1,40}-file(?![\w-])/g;

export const scheduleExport = command({
  name: "export",
  summary: "Print schedules as a short file for nl apply",
  operation: "Schedules.GetSchedule",
  examples: ["nl schedule export nightly > nightly.yaml", "nl schedule export etl report"],
  args: { before: valueFlag("N", "Print the definition before change N of nl schedule changes") },
  positionals: { name: "NAME", min: 1, max: 10_000 },
  foreign: {
    "--crontab": TO_PRINT_CRONTAB,
    "--cron": TO_PRINT_CRONTAB,
    "--format": `use -o yaml or -o json; ${TO_PRINT_CRONTAB}`,
  },
  run: usingClient(async (client, { invocation, world }) => {
    const number = changeNumber(invocation);
    if (number !== null && invocation.positionals.length > 1)
      throw new UsageError("--before takes one schedule", "each schedule numbers its own changes");
    const isJson = isJsonFormat(outputFormat(invocation));
    const definitions = new Map<string, Values>();
    for (const name of invocation.positionals) {
      const stored = await definitionOf(client, name, number);
      const definition = isJson ? stored : shortForm(name, stored);
      definitions.set(name, definition);
      const fields = cleanLine(credentialFields(definition).join(", "));
      if (fields !== "")
        world.err(`warning: ${name} may have a credential in ${fields}; ${REMEDY}\n`);
    }
    const file = { schedules: Object.fromEntries(definitions) };
    world.out(isJson ? `${JSON.stringify(file)}\n` : toYaml(file));
  }),
});

async function definitionOf(client: Client, name: string, number: number | null): Promise<Values> {
  const schedule =
    number === null
      ? orFail(await client.getSchedule(name)).schedule
      : orFail(selectChange(orFail(await client.getScheduleChanges(name)), { name, number }))
          .before;
  const definition = schedule && scheduleRecord(schedule).definition;
  if (definition && !hasHiddenValue(definition)) return definition;
  const message = `schedule ${name} has values that are hidden from you, so it cannot be exported`;
  throw nlFailure("forbidden", message, "export it as its owner, or as an administrator");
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
