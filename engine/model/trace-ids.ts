/**
 * The ids of a job's trace, in the sense of W3C Trace Context. They follow from what the job is, so
 * every node that takes part writes the same ones, and nobody has to remember or to send them.
 */
export type TraceParent = { readonly traceId: string; readonly spanId: string };

const PARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]{2}$/;
const NOTHING = /^0+$/;

/** The variable in which a program hands its trace on. */
export const TRACE_VARIABLE = "TRACEPARENT";

/** Null: there is none, or it is not one. */
export function parseTraceParent(text: string | undefined): TraceParent | null {
  const [, traceId = "", spanId = ""] = PARENT.exec(text ?? "") ?? [];
  return traceId === "" || NOTHING.test(traceId) ? null : { traceId, spanId };
}

/** `env`: the job's own; a submitter that is traced itself names its span there. */
export const traceIdOf = (jobId: string, env: Readonly<Record<string, string>>): string =>
  parseTraceParent(env[TRACE_VARIABLE])?.traceId ?? hexOf(`trace ${jobId}`, 4);

export const spanIdOf = (of: string): string => hexOf(`span ${of}`, 2);

/** What an attempt finds in its environment: its own span is the parent of what it does. */
export const traceParentOf = (traceId: string, attemptId: string): string =>
  `00-${traceId}-${spanIdOf(attemptId)}-01`;

/** Spread evenly and the same everywhere; guards against nothing. */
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
