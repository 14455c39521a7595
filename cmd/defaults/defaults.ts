import type { Client } from "../../engine/client/client.ts";
import { NUMBER_PARSERS } from "../../engine/documents/jobs/number-parsers.ts";
import { DEFAULTABLE } from "../../engine/model/job-fields/explicit-fields.ts";
import { formatNumber } from "../../engine/model/job-fields/format-value.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import type { Args } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { usingClient, withClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";

type Changes = Parameters<Client["setJobDefaults"]>[0];
type Name = (typeof NAMES)[number];
type Row = { readonly name: Name; readonly value: string; readonly isSet: boolean };

const NAMES = [...DEFAULTABLE, "timezone"] as const;

export const defaultsLs = command({
  name: "ls",
  summary: "List the values for fields that a job does not set",
  operation: "Shares.GetJobDefaults",
  examples: ["nl defaults ls", "nl defaults ls -o json"],
  run: usingClient(async (client, { args, world }) => {
    printRows(defaultsRows(orFail(await client.getJobDefaults())), PRINTING, { args, world });
  }),
});

export const defaultsSet = command({
  name: "set",
  summary: "Set the default image, driver, memory, timeout, on_lost, lost_after or timezone",
  operation: "Shares.SetJobDefaults",
  examples: ["nl defaults set memory=1Gi timeout=6h", "nl defaults set timezone=Europe/Paris"],
  positionals: { name: "FIELD=VALUE", min: 1, max: NAMES.length },
  run: (args, world) => {
    const changes = args.positionals.map((text) => {
      const [, name, value] = /^([^=]+)=(.+)$/.exec(text) ?? [];
      if (name !== undefined && value !== undefined) return parseChange(fieldNamed(name), value);
      throw new UsageError(`"${text}" is not FIELD=VALUE`, "for example memory=1Gi");
    });
    return send(changes, args, world);
  },
});

export const defaultsRm = command({
  name: "rm",
  summary: "Remove job defaults, which restores the built-in values",
  operation: "Shares.SetJobDefaults",
  examples: ["nl defaults rm memory timeout"],
  positionals: { name: "FIELD", min: 1, max: NAMES.length },
  run: (args, world) => {
    const changes = args.positionals.map((name) => REMOVALS[fieldNamed(name)]);
    return send(changes, args, world);
  },
});

const REMOVALS: Readonly<Record<Name, Changes>> = {
  image: { image: "" },
  driver: { driver: "" },
  memory: { memoryBytes: 0 },
  timeout: { timeoutMillis: 0 },
  on_lost: { onLost: "" },
  lost_after: { lostAfterMillis: 0 },
  timezone: { timezone: "" },
};

function fieldNamed(name: string): Name {
  const field = NAMES.find((one) => one === name.replace(/^resources\./, "").replace("-", "_"));
  if (field !== undefined) return field;
  throw new UsageError(`"${name}" is not a job default`, `use one of: ${NAMES.join(", ")}`);
}

function parseChange(field: Name, text: string): Changes {
  if (field === "image" || field === "driver" || field === "timezone") return { [field]: text };
  if (field === "on_lost") return { onLost: text };
  const parsed = NUMBER_PARSERS[field === "memory" ? "size" : "duration"](text);
  if (!parsed.ok) throw new UsageError(`${field}: ${parsed.error}`);
  if (parsed.value === 0) {
    throw new UsageError(`${field} cannot be 0`, `to remove the default: nl defaults rm ${field}`);
  }
  if (field === "lost_after") return { lostAfterMillis: parsed.value };
  return field === "memory" ? { memoryBytes: parsed.value } : { timeoutMillis: parsed.value };
}

const send = (changes: readonly Changes[], args: Args, world: World): Promise<void> =>
  withClient({ args, world }, async (client) => {
    const values = orFail(await client.setJobDefaults(Object.assign({}, ...changes)));
    printRows(defaultsRows(values), PRINTING, { args, world });
  });

function defaultsRows(values: Changes): readonly Row[] {
  const { image, driver, memoryBytes, timeoutMillis, onLost, lostAfterMillis } = values;
  const lostAfter = lostAfterMillis ? formatNumber("duration", lostAfterMillis) : "";
  const memory = formatNumber("size", memoryBytes || SPEC_DEFAULTS.resources.memoryBytes);
  const timeout = formatNumber("duration", timeoutMillis || SPEC_DEFAULTS.timeoutMillis);
  return [
    { name: "image", value: image ?? "", isSet: Boolean(image) },
    { name: "driver", value: driver || SPEC_DEFAULTS.driver, isSet: Boolean(driver) },
    { name: "memory", value: `${memory}`, isSet: Boolean(memoryBytes) },
    { name: "timeout", value: `${timeout}`, isSet: Boolean(timeoutMillis) },
    { name: "on_lost", value: onLost || SPEC_DEFAULTS.onLost, isSet: Boolean(onLost) },
    { name: "lost_after", value: `${lostAfter}`, isSet: Boolean(lostAfterMillis) },
    { name: "timezone", value: values.timezone ?? "", isSet: Boolean(values.timezone) },
  ];
}

const PRINTING: Printing<Row> = {
  columns: [
    { title: "FIELD", value: ({ name }) => name },
    {
      title: "VALUE",
      value: ({ name, value }) => value || (name === "timezone" ? "-" : "(the node's)"),
    },
    { title: "SOURCE", value: ({ isSet }) => (isSet ? "cluster" : "built-in") },
  ],
  name: ({ name }) => name,
};
