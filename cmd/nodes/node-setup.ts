import { dirname } from "node:path";
import { shellWord } from "../cli/program-name.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { type Installation, readInstallation } from "../cluster/add/installation.ts";
import { readBootFile } from "../up/at-boot/boot-file.ts";
import { type InstalledUnit, installedUnit } from "./installed-unit.ts";
import { isJoined } from "./machine-nodes.ts";
import { nodeCommand } from "./select-node.ts";

/** What has the settings of a node, and can therefore start it. */
type NodeSetup =
  | { readonly kind: "up" }
  | { readonly kind: "added"; readonly installation: Installation }
  | { readonly kind: "service"; readonly unit: InstalledUnit }
  | { readonly kind: "manual" };

export function nodeSetup(directory: string, env: World["env"]): NodeSetup {
  const installation = readInstallation(directory);
  if (installation !== null) return { kind: "added", installation };
  const unit = installedUnit(directory, env);
  if (isJoined(directory)) return unit === null ? { kind: "manual" } : { kind: "service", unit };
  // `--at-boot` replaces the service, and the owner of `nl up` needs no root to start its nodes.
  const isUsable = unit !== null && (unit.manager === "user" || process.getuid?.() === 0);
  return isUsable && readBootFile(dirname(directory)) === null
    ? { kind: "service", unit }
    : { kind: "up" };
}

/** How to start the node in a directory. */
export const startHint = (directory: string, context: CommandContext): string =>
  nodeSetup(directory, context.world.env).kind === "manual"
    ? `nl agent --dir ${shellWord(directory)}, with its earlier settings`
    : nodeCommand("start", directory, context);
