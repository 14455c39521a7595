import { valueFlag } from "../cli/command.ts";
import type { CommandContext } from "../cli/world.ts";
import { isForPeople, outputFormat } from "../print/print.ts";

export const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 1_000_000;

export const LIMIT_ARG = valueFlag(
  "N",
  `Maximum number of jobs (default ${LIMIT_DEFAULT} in a table on a terminal, otherwise all)`,
);

/** Output for programs is not truncated: one page would be mistaken for the full list. */
export function listLimit({ invocation, world }: CommandContext, pageLength: number): number {
  const isPaged = isForPeople(outputFormat(invocation)) && world.outIsTerminal;
  return invocation.integer("limit", 1, LIMIT_MAX) ?? (isPaged ? pageLength : Infinity);
}
