import type { Client } from "../../../engine/client/client.ts";
import { pause } from "../../../engine/client/pause.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import type { World } from "../../cli/world.ts";
import { ProgressLine } from "../../print/progress-line.ts";

type Telling = {
  readonly jobId: string;
  readonly world: World;
  /** Who waits no longer than this for a start is told nothing. */
  readonly patienceMillis?: number;
  readonly lookMillis?: number;
};

type Asked = Pick<Client, "getJob">;

/**
 * Says what keeps a job from starting: on a terminal in one line that goes on with it and vanishes,
 * else once for each kind of waiting. Returns what ends that.
 */
export function reportWaiting(client: Asked, telling: Telling): () => void {
  const started = new AbortController();
  const line = new ProgressLine(telling.world);
  void tell(client, telling, { line, signal: started.signal });
  return () => {
    started.abort();
    line.clear();
  };
}

async function tell(
  client: Asked,
  { jobId, world, patienceMillis = 1_500, lookMillis = 1_000 }: Telling,
  { line, signal }: { readonly line: ProgressLine; readonly signal: AbortSignal },
): Promise<void> {
  const told = new Set<string>();
  await pause(patienceMillis, signal);
  while (!signal.aborted) {
    const waiting = await look(client, jobId);
    if (signal.aborted || waiting === null) break;
    const { words } = waiting;
    if (world.errIsTerminal) line.show(null, words);
    else if (words !== "" && !told.has(waiting.state)) world.err(`${words}\n`);
    if (words !== "") told.add(waiting.state);
    await pause(lookMillis, signal);
  }
  line.clear();
}

type Waiting = { readonly state: string; readonly words: string };

const NOT_KNOWN: Waiting = { state: "", words: "" };

/** Null: it waits no more. */
async function look(client: Asked, jobId: string): Promise<Waiting | null> {
  const answer = await client.getJob(jobId, { stale: true });
  if (!answer.ok || answer.value.job === undefined) return NOT_KNOWN;
  const { id, state, waitingFor } = answer.value.job;
  const reason = cleanLine(waitingFor);
  const why = reason === "" ? "" : `: ${reason}`;
  // "waits for build (01j9xk5a)" says it already.
  const waits = reason.startsWith("waits ") ? reason : `waits${why}`;
  if (state === "pending") return { state, words: `nl: ${id} ${waits}` };
  return state === "assigned" ? { state, words: why && `nl: ${id}${why}` } : null;
}
