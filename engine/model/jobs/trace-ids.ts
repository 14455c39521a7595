/**
 * The W3C Trace Context IDs of a job. They are derived from the job, so every node computes the
 * same ones without storing or sending them.
 */
export type TraceParent = { readonly traceId: string; readonly spanId: string };

const PARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]{2}$/;
const NOTHING = /^0+$/;

/** The environment variable that propagates a trace. */
export const TRACE_VARIABLE = "TRACEPARENT";

/** The HTTP header or gRPC metadata key that propagates a trace. */
export const TRACE_HEADER = "traceparent";

/** Returns null if the value is missing or invalid. */
export function parseTraceParent(text: string | undefined): TraceParent | null {
  const [, traceId = "", spanId = ""] = PARENT.exec(text ?? "") ?? [];
  return traceId === "" || NOTHING.test(traceId) ? null : { traceId, spanId };
}

/** `env` is the job's environment, where a traced submitter passes its span. */
export const traceIdOf = (jobId: string, env: Readonly<Record<string, string>>): string =>
  parseTraceParent(env[TRACE_VARIABLE])?.traceId ?? hexOf(`trace ${jobId}`, 4);

export const spanIdOf = (of: string): string => hexOf(`span ${of}`, 2);

/** False if the submitter's span has the flag `sampled` cleared. */
export function isSampled(env: Readonly<Record<string, string>>): boolean {
  const text = env[TRACE_VARIABLE] ?? "";
  return parseTraceParent(text) === null || Number.parseInt(text.slice(-2), 16) % 2 === 1;
}

/** The value for an attempt's environment, which makes the attempt's span the parent. */
export const traceParentOf = (traceId: string, attemptId: string, sampled = true): string =>
  `00-${traceId}-${spanIdOf(attemptId)}-${sampled ? "01" : "00"}`;

/** A uniform, deterministic hash. It is not cryptographic. */
function hexOf(text: string, words: number): string {
  let hex = "";
  for (let word = 1; word <= words; word++) {
    let hash = Math.imul(word, 0x9e3779b1);
    for (let i = 0; i < text.length; i++) {
      hash = Math.imul(hash ^ text.charCodeAt(i), 0x85ebca6b);
      hash ^= hash >>> 13;
    }
    hash = Math.imul(hash ^ (hash >>> 16), 0xc2b2ae35);
    hex += ((hash ^ (hash >>> 15)) >>> 0).toString(16).padStart(8, "0");
  }
  return hex;
}
