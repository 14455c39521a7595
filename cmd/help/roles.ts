import { type Access, POLICIES } from "../../engine/model/operations.ts";
import type { Role } from "../../engine/security/identity.ts";
import { type CommandNode, isLeaf, type NlCommand, resolve } from "../cli/command.ts";
import { markdownTable } from "./markdown-table.ts";

const ROLES: readonly Role[] = ["viewer", "submitter", "operator", "admin"];
const CELLS: Readonly<Record<Access, string>> = { all: "yes", own: "own", none: "-" };

type Entry = { readonly path: string; readonly operation: NlCommand["operation"] };

/** The reference part of `nl help roles`. The permissions are those that the API enforces. */
export async function roleTable(tree: CommandNode): Promise<string> {
  const commands = await visibleCommands(tree, "nl");
  const local = commands.filter(({ operation }) => operation === "local");
  return `${markdownTable([["Command", ...ROLES], ...commands.flatMap(permissionRows)])}
## Local commands

These commands need no role. They work on the files and processes of this machine.

${local.map(({ path }) => `- \`${path}\`\n`).join("")}`;
}

async function visibleCommands(definition: CommandNode, path: string): Promise<readonly Entry[]> {
  if ((await resolve(definition.meta))?.hidden === true) return [];
  if (isLeaf(definition)) return [{ path, operation: definition.operation }];
  const children = Object.entries(await resolve(definition.subCommands ?? {})).map(
    async ([name, child]) => visibleCommands(await resolve(child), `${path} ${name}`),
  );
  return (await Promise.all(children)).flat();
}

function permissionRows({ path, operation }: Entry): string[][] {
  if (operation === "local") return [];
  const modes = typeof operation === "string" ? { "": operation } : operation;
  return Object.entries(modes).map(([mode, name]) => [
    `\`${`${path} ${mode}`.trim()}\``,
    ...ROLES.map((role) => CELLS[POLICIES[name].roles[role] ?? "none"]),
  ]);
}
