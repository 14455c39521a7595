import type { Client, Comparison } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { changeText } from "../../engine/model/notes/change-text.ts";
import { formatAge } from "../../engine/ui/view/format.ts";
import type { World } from "../cli/world.ts";

/** The changes only add to a report, so an error does not fail the command. */
export async function fetchChanges(
  client: Pick<Client, "getChanges">,
  request: Parameters<Client["getChanges"]>[0],
  world: World,
): Promise<readonly Comparison[]> {
  const response = await client.getChanges(request);
  if (response.ok) return response.value.comparisons;
  world.err(`nl: cannot compare with the last success: ${cleanLine(response.error.message)}\n`);
  return [];
}

/** A paragraph for each failed job with changes, after an empty line. */
export function printChanges(comparisons: readonly Comparison[], world: World): void {
  for (const { name, successId, successAt, changes } of comparisons) {
    if (changes.length === 0) continue;
    const age = formatAge(Math.max(0, world.now() - successAt));
    const since = `since the last success of ${name} (${successId}, ${age} ago)`;
    const lines = [`changed ${since}:`, ...changes.map((change) => `- ${changeText(change)}`)];
    world.out(`\n${lines.map(cleanLine).join("\n")}\n`);
  }
}
