import type { Client } from "../engine/client/client.ts";
import { counted } from "../engine/ui/view/format.ts";
import { Excerpts } from "../engine/ui/view/logs/excerpts.ts";
import { LineSplitter, type TimedLine } from "../engine/ui/view/logs/line-splitter.ts";
import { followedJob, type LogState, type UiState } from "../engine/ui/view/ui-state.ts";
import type { TopStore } from "./store.ts";
import { StreamFollower } from "./stream-follower.ts";

const LINES_MAX = 5_000;
const LINE_CHARACTERS_MAX = 4_096;
const TAIL_BYTES = 256 * 1024;

/** Attempt 0 is the latest. `search` is empty unless the whole output must be searched. */
type Wanted = { readonly jobId: string; readonly attempt: number; readonly search: string };
type Reading = Wanted & { readonly signal: AbortSignal };

/** Streams the output of the open or previewed job into the store. */
export function followOutput(client: Client, store: TopStore): StreamFollower {
  return new StreamFollower(
    () => (followedJob(store.ui) === "" ? "" : JSON.stringify(wantedBy(store.ui))),
    (_, signal) => {
      const reading = { ...wantedBy(store.ui), signal };
      void (reading.search === "" ? readEnd : searchAll)(client, store, reading);
    },
  );
}

function wantedBy(ui: UiState): Wanted {
  const jobId = followedJob(ui);
  if (ui.view !== "job") return { jobId, attempt: 0, search: "" };
  return { jobId, attempt: ui.logAttempt, search: ui.search?.readsAll ? ui.search.text : "" };
}

const emptyLog = (jobId: string): LogState => ({
  jobId,
  lines: [],
  partial: "",
  dropped: 0,
  state: "reading",
  note: "",
});

async function readEnd(client: Client, store: TopStore, reading: Reading): Promise<void> {
  const { jobId, attempt, signal } = reading;
  let log = emptyLog(jobId);
  const put = (next: LogState): void => {
    log = next;
    if (!signal.aborted) store.setLog(log);
  };
  put(log);
  let hasCutLines = false;
  const splitter = new LineSplitter((text) => {
    hasCutLines ||= text.length > LINE_CHARACTERS_MAX;
    return text.slice(0, LINE_CHARACTERS_MAX);
  });
  let current = attempt || 1;
  const untilJobOver = attempt === 0;
  const request = { jobId, attempt, follow: true, untilJobOver, tailBytes: TAIL_BYTES };
  for await (const chunk of client.readOutput(request, signal)) {
    if (signal.aborted) return;
    if (!chunk.ok) return put({ ...log, state: "failed", note: chunk.error.message });
    const { value } = chunk;
    const isLater = value.attempt > current && value.data.length > 0;
    if (isLater) current = value.attempt;
    const hasEarlier = log.hasEarlier ?? value.offset > 0;
    const lines = [
      ...(isLater ? splitter.mark(`attempt ${current}`) : []),
      ...splitter.take(value),
    ];
    put(append({ ...log, hasEarlier, hasCutLines }, lines, splitter.partial));
  }
  put({ ...log, state: "ended" });
}

function append(log: LogState, added: readonly TimedLine[], partial: TimedLine): LogState {
  const excess = Math.max(0, log.lines.length + added.length - LINES_MAX);
  const times = (log.times ?? []).slice(0, log.lines.length);
  return {
    ...log,
    lines: [...log.lines, ...added.map(({ text }) => text)].slice(excess),
    times: [...times, ...added.map(({ at }) => at), partial.at].slice(excess),
    partial: partial.text,
    dropped: log.dropped + excess,
    hasEarlier: log.hasEarlier === true || excess > 0,
  };
}

/** The lines on the screen stay until the search has ended. */
async function searchAll(client: Client, store: TopStore, reading: Reading): Promise<void> {
  const { jobId, attempt, search, signal } = reading;
  const before = store.ui.log ?? emptyLog(jobId);
  const excerpts = new Excerpts(search);
  const searched = (): string => counted(excerpts.total, "line");
  const showProgress = (): void =>
    store.setLog({ ...before, state: "searching", note: searched() });
  showProgress();
  for await (const chunk of client.readOutput({ jobId, attempt }, signal)) {
    if (signal.aborted) return;
    if (!chunk.ok) {
      return store.endSearch({ text: `cannot search: ${chunk.error.message}`, tone: "error" });
    }
    excerpts.take(chunk.value);
    showProgress();
  }
  if (signal.aborted) return;
  const found = excerpts.end();
  if (found.length === 0) {
    return store.endSearch({ text: `no matches for "${search}" in ${searched()}`, tone: "warn" });
  }
  store.showExcerpts({
    ...emptyLog(jobId),
    lines: found.map(({ text }) => text),
    times: found.map(({ at }) => at),
    hasEarlier: excerpts.hasEarlier,
    excerptsOf: search,
    state: "ended",
    note: searched(),
  });
}
