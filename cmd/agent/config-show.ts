import { type Args, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { readClusterFile, type SavedSettings } from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { type Printing, printRows } from "../print/print.ts";
import { ownerFlag } from "../up/owner-flag.ts";
import { savedChoices } from "../up/saved-settings.ts";
import { nodeSettings } from "./settings/node-settings.ts";
import { CONFIG_ARG, envVariableName, SETTING_ARGS, SETTINGS } from "./settings/settings.ts";
import { formatDefault } from "./settings/typed-settings.ts";

const FLAGS = {
  config: CONFIG_ARG,
  origin: switchFlag("Also show where each value comes from"),
  ...SETTING_ARGS,
};

type ConfigShowArgs = Args<typeof FLAGS>;

export const configShow = command({
  name: "show",
  summary: "Show the configuration that the local nodes or nl agent would start with",
  operation: "local",
  examples: [
    "nl config show --origin",
    "nl config show --config /etc/nl/node.yaml --profile production",
  ],
  args: FLAGS,
  run: async (typed, world) => {
    const kept = keptHere(typed, world);
    const env = { ...kept, ...world.env };
    const { givenSettings, config } = await nodeSettings(typed, { ...world, env });
    const rows = Object.entries(SETTINGS).map(([setting, row]): Row => {
      const given = givenSettings.get(setting);
      if (given === undefined) return { setting, value: formatDefault(row, config), origin: "" };
      const { value, origin } = given;
      const isKept = origin === envVariableName(setting) && world.env[origin] === undefined;
      return {
        setting,
        value: String(value),
        origin: isKept ? `${origin}, kept by nl up` : origin,
      };
    });
    printRows(rows, typed.origin ? WITH_ORIGIN : PRINTING, { args: typed, world });
  },
});

const OWNER = envVariableName("owner");

/** A node with its own directory or configuration file does not belong to `nl up`. */
function keptHere(typed: ConfigShowArgs, world: World): SavedSettings {
  if (typed.dir !== undefined || typed.config !== undefined) return {};
  const root = dataRoot(typed.data, world.env);
  const cluster = orFail(readClusterFile(root));
  if (cluster === null) return {};
  const [, owner] = ownerFlag(root, cluster);
  return { ...savedChoices(cluster), ...(owner === undefined ? {} : { [OWNER]: owner }) };
}

type Row = { readonly setting: string; readonly value: string; readonly origin: string };

const PRINTING: Printing<Row> = {
  columns: [
    { title: "SETTING", value: ({ setting }) => setting },
    { title: "VALUE", value: ({ value }) => value || "-" },
  ],
  name: ({ setting }) => setting,
};

const WITH_ORIGIN: Printing<Row> = {
  ...PRINTING,
  columns: [...PRINTING.columns, { title: "ORIGIN", value: ({ origin }) => origin || "default" }],
};
