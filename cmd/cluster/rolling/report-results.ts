import { EXIT_FAILED, EXIT_INTERRUPTED, reportError } from "../../cli/report-error.ts";
import type { CommandContext } from "../../cli/world.ts";
import { outputFormat, type Printing, printRows } from "../../print/print.ts";
import type { HostResult } from "./roll.ts";

/** Prints a row for each host, and then the errors. Returns the exit code. */
export function reportResults(results: readonly HostResult[], context: CommandContext): number {
  const { args, world } = context;
  printRows(results, PRINTING, context);
  const errors = results.flatMap(({ error }) => error ?? []);
  for (const error of errors) reportError(error, world, outputFormat(args));
  if (errors.length === 0) return 0;
  return world.interrupted.aborted ? EXIT_INTERRUPTED : EXIT_FAILED;
}

const PRINTING: Printing<HostResult> = {
  columns: [
    { title: "HOST", value: ({ host }) => host },
    { title: "NODE", value: ({ node }) => node ?? "-" },
    { title: "RESULT", value: ({ result }) => result },
  ],
  data: ({ host, node, result, error }) => ({
    host,
    node,
    result,
    failedStep: error?.step ?? null,
  }),
  name: ({ node }) => node ?? "",
};
