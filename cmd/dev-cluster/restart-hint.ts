import type { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { addressesNamed } from "../connection/connect.ts";
import { readClusterFile } from "./cluster-file.ts";
import { dataRoot } from "./data-root.ts";

/** The nodes that `nl up` has made here, if they are meant: only these can be started from here. */
export function nodesHere(invocation: Invocation, world: World): readonly string[] {
  if (addressesNamed(invocation, world)) return [];
  const cluster = readClusterFile(dataRoot(invocation.text("data"), world.env));
  return cluster.ok ? (cluster.value?.nodes ?? []).map(({ id }) => id) : [];
}

/** How to start a node again, from where the command was typed or on its own machine. */
export const restartHint = (id: string, here: readonly string[]): string =>
  here.includes(id) ? `nl node start ${id}` : `start its agent on the machine of ${id}`;
