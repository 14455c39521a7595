import type { Invocation } from "../invocation.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";

/** As many jobs as a cluster holds. */
const IDS_MAX = 1_000_000;

/** The ids on the command line; `-` stands for those on standard input, one or more a line. */
export async function idArguments(
  invocation: Invocation,
  world: World,
): Promise<readonly string[]> {
  const ids = new Set<string>();
  for (const word of invocation.positionals) {
    if (word === "-") for await (const line of world.inputLines()) addAll(ids, idsIn(line));
    else ids.add(word);
    if (ids.size > IDS_MAX)
      throw new UsageError(`more than ${IDS_MAX} ids`, "use several commands");
  }
  return [...ids];
}

function addAll(ids: Set<string>, more: readonly string[]): void {
  for (const id of more) ids.add(id);
}

/** A table and a record have ids, too, and words beside them that could be taken for one. */
const OTHER_OUTPUT = /^(?:ID\s+NAME\s|\s*[[{]|- api:)/;

/** With or without the quotes, commas and dashes of a list that they were taken from. */
function idsIn(line: string): readonly string[] {
  if (OTHER_OUTPUT.test(line)) {
    throw new UsageError("standard input has more than ids in it", "nl ps -q lists only ids");
  }
  return line.split(/[\s,;"']+/).filter((word) => word !== "" && word !== "-");
}
