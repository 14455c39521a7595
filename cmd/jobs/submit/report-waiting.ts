import type { Client } from "../../../engine/client/client.ts";
import { pause } from "../../../engine/client/pause.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import type { World } from "../../cli/world.ts";
import { ProgressLine } from "../../print/progress-line.ts";

type ReportOptions = {
  readonly jobId: string;
  readonly world: World;
  /** Nothing is printed if the job starts within this time. */
  readonly patienceMillis?: number;
  readonly pollMillis?: number;
};

type Asked = Pick<Client, "getJob">;

/**
 * Reports why a job has not started: on a terminal in a transient status line, otherwise once per
 * state. Returns a function that stops the reporting.
 */
export function reportWaiting(client: Asked, options: ReportOptions): () => void {
  const started = new AbortController();
  const line = new ProgressLine(options.world);
  void pollAndReport(client, options, { line, signal: started.signal });
  return () => {
    started.abort();
    line.clear();
  };
}

async function pollAndReport(
  client: Asked,
  { jobId, world, patienceMillis = 1_500, pollMillis = 1_000 }: ReportOptions,
  { line, signal }: { readonly line: ProgressLine; readonly signal: AbortSignal },
): Promise<void> {
  const reported = new Set<string>();
  await pause(patienceMillis, signal);
  while (!signal.aborted) {
    const waiting = await waitStatus(client, jobId);
    if (signal.aborted || waiting === null) break;
    const { words } = waiting;
    if (world.errIsTerminal) line.show(null, words);
    else if (words !== "" && !reported.has(waiting.state)) world.err(`${words}\n`);
    if (words !== "") reported.add(waiting.state);
    await pause(pollMillis, signal);
  }
  line.clear();
}

type Waiting = { readonly state: string; readonly words: string };

const NOT_KNOWN: Waiting = { state: "", words: "" };

/** Returns null once the job is no longer waiting. */
async function waitStatus(client: Asked, jobId: string): Promise<Waiting | null> {
  const answer = await client.getJob(jobId, { stale: true });
  if (!answer.ok || answer.value.job === undefined) return NOT_KNOWN;
  const { id, state, waitingFor } = answer.value.job;
  const reason = cleanLine(waitingFor);
  const why = reason === "" ? "" : `: ${reason}`;
  // Avoid repeating the verb of "waits for build (01j9xk5a)".
  const waits = reason.startsWith("waits ") ? reason : `waits${why}`;
  if (state === "pending") return { state, words: `nl: ${id} ${waits}` };
  return state === "assigned" ? { state, words: why && `nl: ${id}${why}` } : null;
}
