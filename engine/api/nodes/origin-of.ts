import { lookup } from "node:dns/promises";
import { hostOf } from "../../lib/network/host-of.ts";
import { instanceOf } from "../../model/node/instance.ts";
import type { Origin } from "../../platform/leader-calls.ts";
import { within } from "../../platform/within.ts";
import type { RegisterNode } from "../../state/command.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** Well below the timeout of the worker's call. */
const LOOKUP_MILLIS = 2_000;

/** Only for a registration that would replace another instance. A personal worker has no address. */
export async function originOf(
  { replica, platform }: ApiContext,
  { source }: Caller,
  node: RegisterNode,
): Promise<Origin | undefined> {
  const known = replica.view.nodes.get(node.nodeId);
  if (source === undefined || known === undefined || known.owner !== undefined) return undefined;
  if (instanceOf(known) === instanceOf(node)) return undefined;
  // The lookup returns an IP address as it is.
  const found = lookup(hostOf(known.rpcAddress), { all: true }).catch(() => []);
  const recorded = (await within(platform.timers, LOOKUP_MILLIS, found)) ?? [];
  return { source, recorded: recorded.map(({ address }) => address) };
}
