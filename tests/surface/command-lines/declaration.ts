import type { ArgsDef, CommandDef } from "citty";
import {
  command,
  commandSynonyms,
  group,
  isLeaf,
  resolve,
  type Strictness,
  type Synonyms,
} from "../../../cmd/cli/command.ts";

/** A command tree as JSON, with only what decides how a line is read. */
export type Declaration = LeafDeclaration | GroupDeclaration;

export type LeafDeclaration = Strictness & {
  readonly kind: "leaf";
  readonly name: string;
  readonly args: ArgsDef;
};

type GroupDeclaration = {
  readonly kind: "group";
  readonly synonyms: Synonyms;
  readonly children: readonly (readonly [string, Declaration])[];
};

export async function declarationOf(definition: CommandDef): Promise<Declaration> {
  if (isLeaf(definition)) {
    const { name = "" } = await resolve(definition.meta ?? {});
    const flags = Object.entries(definition.args).map(
      ([flag, { description, valueHint, ...syntax }]) => [flag, syntax],
    );
    const args: ArgsDef = Object.fromEntries(flags);
    const { strict } = definition;
    // JSON has no Infinity.
    const max = Math.min(strict.positionals.max, Number.MAX_SAFE_INTEGER);
    const positionals = { ...strict.positionals, max };
    return { ...strict, kind: "leaf", name, args, positionals, examples: [] };
  }
  const children: [string, Declaration][] = [];
  for (const [name, child] of Object.entries(await resolve(definition.subCommands ?? {}))) {
    children.push([name, await declarationOf(await resolve<CommandDef>(child))]);
  }
  return { kind: "group", synonyms: commandSynonyms(definition), children };
}

export function treeOf(declaration: Declaration): CommandDef {
  if (declaration.kind === "leaf") {
    return command({ ...declaration, summary: "", operation: "local", run: async () => 0 });
  }
  const children = declaration.children.map(([name, child]) => [name, treeOf(child)]);
  return group({ subCommands: Object.fromEntries(children) }, declaration.synonyms);
}
