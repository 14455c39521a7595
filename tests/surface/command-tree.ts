import type { Flags } from "../../cmd/cli/args.ts";
import { type CommandNode, isLeaf, type NlCommand, type NlGroup } from "../../cmd/cli/command.ts";
import { tree } from "../../cmd/tree.ts";

export type TreeEntry = {
  /** As it is typed: `nl schedule ls`. */
  readonly path: string;
  readonly summary: string;
  readonly isHidden: boolean;
  readonly args: Flags;
  readonly definition: NlCommand | NlGroup;
};

/** Every command and group below `definition`, itself first. */
export async function listCommands(
  definition: CommandNode = tree,
  path = "nl",
): Promise<readonly TreeEntry[]> {
  const meta = await resolve(definition.meta ?? {});
  const entries: TreeEntry[] = [
    {
      path,
      summary: meta.description ?? "",
      isHidden: meta.hidden === true,
      args: isLeaf(definition) ? definition.args : {},
      definition: definition as NlCommand | NlGroup,
    },
  ];
  for (const [name, child] of Object.entries(await resolve(definition.subCommands ?? {}))) {
    entries.push(...(await listCommands(await resolve<CommandNode>(child), `${path} ${name}`)));
  }
  return entries;
}

async function resolve<T>(value: T | Promise<T> | (() => T) | (() => Promise<T>)): Promise<T> {
  return typeof value === "function" ? (value as () => T | Promise<T>)() : value;
}
