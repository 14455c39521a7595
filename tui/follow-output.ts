import type { Client, OutputChunk } from "../engine/client/client.ts";
import { lastWritten } from "../engine/ui/view/logs/output-text.ts";
import { followedJob, type LogState } from "../engine/ui/view/ui-state.ts";
import type { TopStore } from "./store.ts";
import { StreamFollower } from "./stream-follower.ts";

const LINES_MAX = 5_000;
const LINE_CHARACTERS_MAX = 4_096;
const TAIL_BYTES = 256 * 1024;

/** Streams the output of the open or previewed job into the store. */
export function followOutput(client: Client, store: TopStore): StreamFollower {
  return new StreamFollower(
    () => followedJob(store.ui),
    (jobId, signal) => void readOutput(client, store, { jobId, signal }),
  );
}

async function readOutput(
  client: Client,
  store: TopStore,
  { jobId, signal }: { readonly jobId: string; readonly signal: AbortSignal },
): Promise<void> {
  let log: LogState = { jobId, lines: [], partial: "", dropped: 0, state: "reading", note: "" };
  const decoder = new TextDecoder();
  const put = (next: LogState) => {
    log = next;
    if (!signal.aborted) store.setLog(log);
  };
  put(log);
  let attempt = 1;
  const request = { jobId, follow: true, untilJobOver: true, tailBytes: TAIL_BYTES };
  for await (const chunk of client.readOutput(request, signal)) {
    if (signal.aborted) return;
    if (!chunk.ok) return put({ ...log, state: "failed", note: chunk.error.message });
    const { value } = chunk;
    if (value.attempt > attempt && value.data.length > 0) {
      attempt = value.attempt;
      put(append(log, `${log.partial === "" ? "" : "\n"}… attempt ${attempt} …\n`));
    }
    put(append(log, decodeChunk(value, decoder)));
  }
  put({ ...log, state: "ended" });
}

function decodeChunk({ data, skippedBytes }: OutputChunk, decoder: TextDecoder): string {
  const skipped = skippedBytes > 0 ? `… ${skippedBytes} bytes truncated …\n` : "";
  return skipped + decoder.decode(data, { stream: true });
}

function append(log: LogState, text: string): LogState {
  const lines = `${log.partial}${text}`.split("\n").map(cutLine);
  const partial = lines.pop() ?? "";
  const all = [...log.lines, ...lines];
  const excess = Math.max(0, all.length - LINES_MAX);
  return { ...log, lines: all.slice(excess), partial, dropped: log.dropped + excess };
}

const cutLine = (line: string): string => lastWritten(line).slice(0, LINE_CHARACTERS_MAX);
