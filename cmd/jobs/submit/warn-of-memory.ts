import { warningTexts } from "../../../engine/documents/checks.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import type { World } from "../../cli/world.ts";

/** Prints the cluster's warning that a written `memory` is no limit, unless it is accepted. */
export function warnOfMemory(sentence: string | undefined, world: World, accept?: unknown): void {
  if (sentence === undefined) return;
  for (const text of warningTexts([{ name: "unenforced-memory", sentence }], { accept }))
    world.err(`warning: ${cleanLine(text)}\n`);
}
