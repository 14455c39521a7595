import type { Client } from "../../engine/client/client.ts";
import type { Args, ConnectionArgs } from "../cli/args.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { localNodes } from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { agentPid } from "../data-root/node-process.ts";
import { addressesNamed, memberCache, openClient } from "./connect.ts";
import { noteMembers } from "./known-members.ts";

/** The `run` of a command that does all of its work with a client. */
export const usingClient =
  <A extends Args, T>(work: (client: Client, context: CommandContext<A>) => Promise<T>) =>
  (args: A, world: World): Promise<T> =>
    withClient({ args, world }, (client) => work(client, { args, world }));

/** Runs a command's work with a client, and always closes the client afterwards. */
export async function withClient<T>(
  { args, world }: CommandContext<ConnectionArgs>,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const client = await openClient(args, world);
  try {
    const done = await work(client);
    await noteMembers(memberCache(args, world), client, world);
    return done;
  } catch (cause) {
    const isUnreachable = cause instanceof NlFailure && cause.error.code === "unreachable";
    if (!isUnreachable || !isStoppedHere({ args, world })) throw cause;
    throw new NlFailure({ ...cause.error, hint: "start the nodes of this machine: nl up" });
  } finally {
    client.close();
  }
}

/** The client cannot suggest `nl up` itself: for a colleague, that creates a second cluster. */
function isStoppedHere({ args, world }: CommandContext<ConnectionArgs>): boolean {
  const root = dataRoot(args.data, world.env);
  const nodes = addressesNamed(args, world) ? [] : localNodes(root);
  return nodes.length > 0 && nodes.every(({ id }) => agentPid(root, id) === null);
}
