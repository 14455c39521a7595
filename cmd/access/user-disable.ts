import { command, type NlCommand } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";

const switching = (
  one: Pick<Parameters<typeof command>[0], "name" | "summary">,
  { disabled, message }: { readonly disabled: boolean; readonly message: string },
): NlCommand =>
  command({
    ...one,
    operation: "Access.SetUser",
    examples: [`nl user ${one.name} alice`],
    positionals: { name: "NAME", min: 1, max: 1 },
    run: (invocation, world) =>
      withClient({ invocation, world }, async (client) => {
        const name = invocation.first();
        orFail(await client.setUser({ name, role: "", disabled }));
        world.err(`${name} ${message}\n`);
        return 0;
      }),
  });

export const userDisable = switching(
  {
    name: "disable",
    summary: "Disable a user and reject all their credentials; their jobs keep running",
  },
  { disabled: true, message: "is disabled; their jobs keep running (see nl ps)" },
);

export const userEnable = switching(
  { name: "enable", summary: "Enable a disabled user" },
  { disabled: false, message: "is enabled" },
);
