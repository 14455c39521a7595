import { counted } from "../../engine/ui/view/format.ts";
import { firstArgument, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import type { World } from "../cli/world.ts";
import { nodeSettings } from "./settings/node-settings.ts";
import { envVariableName, SETTINGS, type SettingValues } from "./settings/settings.ts";

export const configValidate = command({
  name: "validate",
  summary: "Validate a node's configuration file",
  operation: "local",
  examples: [
    "nl config validate /etc/nl/node.yaml",
    "nl config validate node.yaml --profile production",
  ],
  args: {
    profile: valueFlag("NAME", "Validate against this profile instead of the one in the file"),
  },
  positionals: { name: "FILE", min: 1, max: 1 },
  run: async (args, world) => {
    const file = firstArgument(args);
    const count = await validateNodeFile(file, args, world);
    world.err(`${file}: ${counted(count, "setting")}, no errors\n`);
  },
});

/** Prints the file's warnings and throws its errors. Returns the number of its settings. */
export async function validateNodeFile(
  file: string,
  args: SettingValues,
  world: World,
): Promise<number> {
  const typed = { ...args, config: file };
  const { givenSettings, warnings } = await nodeSettings(typed, {
    ...world,
    env: othersIn(world.env),
  });
  for (const warning of warnings) world.err(`warning: ${warning}\n`);
  return [...givenSettings.values()].filter(({ origin }) => origin.startsWith(file)).length;
}

/**
 * Validates the file alone, ignoring this shell's settings. Its values may still use any variable.
 */
function othersIn(env: World["env"]): World["env"] {
  const settings = new Set(Object.keys(SETTINGS).map(envVariableName));
  return Object.fromEntries(Object.entries(env).filter(([name]) => !settings.has(name)));
}
