import type { Client } from "../../engine/client/client.ts";
import type { CommandOptions } from "../cli/command.ts";
import type { CommandContext } from "../cli/world.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { addressesNamed, openClient } from "./connect.ts";
import { noteMembers } from "./known-members.ts";

/** The `run` of a command that does all of its work with a client. */
export const usingClient =
  (work: (client: Client, context: CommandContext) => Promise<number>): CommandOptions["run"] =>
  (invocation, world) =>
    withClient({ invocation, world }, (client) => work(client, { invocation, world }));

/** Runs a command's work with a client, and always closes the client afterwards. */
export async function withClient<T>(
  { invocation, world }: CommandContext,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const client = await openClient(invocation, world);
  try {
    const done = await work(client);
    if (!addressesNamed(invocation, world)) {
      await noteMembers(dataRoot(invocation.text("data"), world.env), client, world.now());
    }
    return done;
  } finally {
    client.close();
  }
}
