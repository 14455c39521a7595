import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";

/** Fields of log lines that never come from a job, a user or a setting. */
const FIELDS = new Set([
  ...["at", "level", "message", "node", "nodeId", "peer", "from", "to", "address", "pid", "id"],
  ...["index", "bytes", "tookMillis", "kind", "reason", "outcome", "attempt", "featureLevel"],
]);

const LEFT_OUT = "…";

/**
 * Redacts a line of a node's log for sharing. A task's failure reason may quote its command, and
 * crash output may quote anything, so only the structure of such lines is kept.
 */
export function safeLogLine(line: string): string {
  // Keep stack frames: they show where a crash happened, but none of its data.
  if (/^\s+at [\w.<>$# ]*\(?[\w/.$-]+:\d+(:\d+)?\)?$/.test(line)) return line;
  const fields = tryParseJson(line);
  if (typeof fields !== "object" || fields === null) return LEFT_OUT;
  const safe = Object.entries(fields).map(([name, value]) => [
    name,
    FIELDS.has(name) || typeof value === "number" ? value : LEFT_OUT,
  ]);
  return JSON.stringify(Object.fromEntries(safe));
}
