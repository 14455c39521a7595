import { command } from "../command.ts";
import { orFail } from "../nl-failure.ts";
import { asTyped } from "../program-name.ts";
import { withClient } from "../with-client.ts";

export const userRm = command({
  name: "rm",
  summary: "Delete a user's record; this does not lock them out, and enables a disabled user",
  examples: ["nl user rm alice"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const name = invocation.first();
      orFail(await client.removeUser(name));
      const disable = asTyped(`nl user disable ${name}`, world.env);
      world.err(
        `valid certificates and tokens of ${name} now work with their own role, ` +
          `even if the user was disabled; to block access: ${disable}\n`,
      );
      return 0;
    }),
});
