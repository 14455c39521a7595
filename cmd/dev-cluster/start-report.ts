import { cleanLine } from "../../engine/lib/clean-text.ts";
import type { Steps } from "../print/steps.ts";

const LOG_LINES_MAX = 10;

/**
 * Why a node exited, from its log since the start: its own error and hint, or else its last lines.
 */
export function exitReason(logLines: readonly string[]): string {
  const at = logLines.findLastIndex((line) => line.startsWith(ERROR));
  if (at < 0) {
    if (logLines.length === 0) return "it logged nothing";
    return ["last log lines:", ...logLines.slice(-LOG_LINES_MAX).map(cleanLine)].join("\n    ");
  }
  const sentence = cleanLine(logLines[at] ?? "").slice(ERROR.length);
  const next = logLines[at + 1] ?? "";
  return next.startsWith(HINT) ? `${sentence} (${cleanLine(next).slice(HINT.length)})` : sentence;
}

const ERROR = "error: ";
const HINT = "hint: ";

type Warned = readonly { readonly nodeId: string; readonly warnings: readonly string[] }[];

export function printWarnings(nodes: Warned, { steps }: { readonly steps: Steps }): void {
  for (const warning of mergedWarnings(nodes)) steps.warn(warning);
}

/** Deduplicates warnings, and names the affected nodes unless all are affected. */
export function mergedWarnings(nodes: Warned): readonly string[] {
  const holders = new Map<string, string[]>();
  for (const { nodeId, warnings } of nodes) {
    for (const warning of warnings) {
      holders.set(warning, [...(holders.get(warning) ?? []), nodeId]);
    }
  }
  return [...holders].map(([warning, ids]) =>
    ids.length === nodes.length ? warning : `${ids.join(", ")}: ${warning}`,
  );
}
