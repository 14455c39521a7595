import { ROLES } from "../../engine/security/identity.ts";
import { firstArgument, requiredValue, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { unknownUserWarnings } from "../cli/name-notes.ts";
import { orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import {
  listWorkers,
  reportNewRole,
  reportRemovedWorkers,
  reportStillStopped,
} from "./worker-effects.ts";

export const userSet = command({
  name: "set",
  summary: "Set a user's role, overriding the role in their certificates",
  operation: "Access.SetUser",
  examples: ["nl user set alice --role operator"],
  args: { role: valueFlag("ROLE", `Role: ${ROLES.join(", ")}`) },
  positionals: { name: "NAME", min: 1, max: 1 },
  run: async (args, world) => {
    const role = requiredValue("role", args.role, "see: nl help roles");
    return withClient({ args, world }, async (client) => {
      const name = firstArgument(args);
      const warning = await unknownUserWarnings(client, [name]);
      const workers = await listWorkers(client, name);
      orFail(await client.setUser({ name, role }));
      world.err(`${name} has the role ${role}\n${warning}`);
      if (role === "viewer") reportRemovedWorkers(workers, world);
      else reportNewRole(workers, role, world);
      await reportStillStopped(client, name, world);
    });
  },
});
