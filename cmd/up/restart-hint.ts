import type { Args } from "../cli/args.ts";
import type { World } from "../cli/world.ts";
import { addressesNamed } from "../connection/connect.ts";
import { localNodes } from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";

/** The nodes that `nl up` created, if the command targets them: only these can be started here. */
export function localNodeIds(args: Args, world: World): readonly string[] {
  if (addressesNamed(args, world)) return [];
  return localNodes(dataRoot(args.data, world.env)).map(({ id }) => id);
}

/** How to restart a node: with a command if it is local, otherwise on its own machine. */
export const restartHint = (id: string, here: readonly string[]): string =>
  here.includes(id) ? `nl node start ${id}` : `on its machine, run nl node start ${id}`;
