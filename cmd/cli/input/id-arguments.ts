import type { Args } from "../args.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";

/** The maximum number of jobs in a cluster. */
const IDS_MAX = 1_000_000;

/** The ids on the command line; `-` reads them from standard input, one or more per line. */
export async function idArguments(args: Args, world: World): Promise<readonly string[]> {
  const ids = new Set<string>();
  for (const word of args.positionals) {
    if (word === "-") for await (const line of world.inputLines()) addAll(ids, idsIn(line));
    else ids.add(word);
    if (ids.size > IDS_MAX)
      throw new UsageError(`more than ${IDS_MAX} ids`, "split them across several commands");
  }
  return [...ids];
}

function addAll(ids: Set<string>, more: readonly string[]): void {
  for (const id of more) ids.add(id);
}

/** Matches table, JSON and YAML output, whose other words could be mistaken for ids. */
const OTHER_OUTPUT = /^(?:ID\s+NAME\s|\s*[[{]|- api:)/;

/** A line of `nl rerun`. */
const SUBMITTED = /^(\w+) submitted\s*$/;

/** Ignores the quotes, commas and dashes of a pasted list. */
function idsIn(line: string): readonly string[] {
  if (OTHER_OUTPUT.test(line)) {
    throw new UsageError("standard input must contain only job ids", "nl ps -q lists only ids");
  }
  return line
    .replace(SUBMITTED, "$1")
    .split(/[\s,;"']+/)
    .filter((word) => word !== "" && word !== "-");
}
