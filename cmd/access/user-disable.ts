import type { Client } from "../../engine/client/client.ts";
import { firstArgument } from "../cli/args.ts";
import { command, type NlCommand } from "../cli/command.ts";
import { unknownUserWarnings } from "../cli/name-notes.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { reportFormerMembers } from "./teams/former-members.ts";
import { listWorkers, reportRemovedWorkers, reportStillStopped } from "./worker-effects.ts";

const switching = (
  one: Pick<Parameters<typeof command>[0], "name" | "summary">,
  { disabled, message }: { readonly disabled: boolean; readonly message: string },
): NlCommand =>
  command({
    ...one,
    operation: "Access.SetUser",
    examples: [`nl user ${one.name} alice`],
    positionals: { name: "NAME", min: 1, max: 1 },
    run: usingClient(async (client, { args, world }) => {
      const name = firstArgument(args);
      const warning = await unknownUserWarnings(client, [name]);
      const workers = disabled ? await listWorkers(client, name) : [];
      const change = () => client.setUser({ name, role: "", disabled }).then(orFail);
      await reportFormerMembers({ client, world }, (one) => disabled && one === name, change);
      world.err(`${name} ${message}\n${warning}`);
      reportRemovedWorkers(workers, world);
      if (disabled) await reportStoppedSchedules(client, name, world);
      else await reportStillStopped(client, name, world);
    }),
  });

/** The change has succeeded, even if the caller has just lost the right to list schedules. */
export async function reportStoppedSchedules(
  client: Pick<Client, "listSchedules">,
  name: string,
  world: Pick<World, "err" | "env">,
): Promise<void> {
  const listed = await client.listSchedules();
  const names = (listed.ok ? listed.value.schedules : []).flatMap(({ principal, definition }) =>
    principal === `user/${name}` ? (definition?.name ?? []) : [],
  );
  if (names.length === 0) return;
  world.err(
    `warning: these schedules of ${name} start no more runs: ${names.join(", ")}; ` +
      `to run them as your own: ${asTyped("nl schedule export NAME >FILE, and then nl apply --take-over -f FILE", world.env)}\n`,
  );
}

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
