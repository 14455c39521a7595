import { type Args, integerFlag } from "../cli/args.ts";
import type { CommandContext } from "../cli/world.ts";
import { isForPeople, outputFormat } from "../print/print.ts";

export const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 1_000_000;

export const LIMIT_ARG = integerFlag(
  `Maximum number of jobs (default ${LIMIT_DEFAULT} in a table on a terminal, otherwise all)`,
  { min: 1, max: LIMIT_MAX },
);

/** Output for programs is not truncated: one page would be mistaken for the full list. */
export function listLimit(
  { args, world }: CommandContext<Args<{ limit: typeof LIMIT_ARG }>>,
  pageLength: number,
): number {
  const isPaged = isForPeople(outputFormat(args)) && world.outIsTerminal;
  return args.limit ?? (isPaged ? pageLength : Infinity);
}
