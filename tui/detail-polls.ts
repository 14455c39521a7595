import type { Client, Job } from "../engine/client/client.ts";
import { failedJobId } from "../engine/ui/view/failed-job.ts";
import { logLineText } from "../engine/ui/view/log-line-text.ts";
import { findJob } from "../engine/ui/view/selection.ts";
import type { UiState } from "../engine/ui/view/ui-state.ts";
import type { Poll } from "./poller.ts";
import type { TopStore } from "./store.ts";

/** A job's spec as the text of a job file. */
export type SpecText = (job: Job) => string;

/** The server reads every job for a node's load. */
const LOAD_PAUSE_MILLIS = 30_000;
const [LOAD_MILLIS, LOAD_BUCKETS] = [3_600_000, 30];
const LOG_LINES = 1_000;

/** New events would move the rows of a user who has scrolled. */
export const eventsPoll = (client: Client, store: TopStore): Poll => ({
  isWanted: () => store.ui.view === "events" && store.ui.textScroll === 0,
  async read() {
    const answer = await client.listEvents({ limit: 0, nodeId: "" });
    store.setFetched({ events: answer.ok ? answer.value.events : null });
    if (answer.ok || store.ui.view !== "events") return;
    store.showMessage({ text: `latest events only: ${answer.error.message}`, tone: "warn" });
  },
});

/** A denied call is not repeated while the page is open, because each is audited. */
export function nodeLogPoll(client: Client, store: TopStore): Poll {
  let deniedAt: UiState["trail"] | null = null;
  return {
    isWanted: () =>
      store.ui.view === "node-log" && store.ui.textScroll === 0 && store.ui.trail !== deniedAt,
    key: () => store.ui.nodeId,
    async read() {
      const { nodeId: id, trail } = store.ui;
      const answer = await client.readNodeLog({
        nodeId: id,
        lines: LOG_LINES,
      });
      if (!answer.ok && answer.error.code === "forbidden") deniedAt = trail;
      const { lines, note } = answer.ok ? answer.value : { lines: [], note: answer.error.message };
      store.setFetched({
        nodeLog: {
          id,
          notes: note === "" ? [] : [note],
          lines: lines.map((line) => logLineText(line)),
        },
      });
    },
  };
}

export const nodeLoadPoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: LOAD_PAUSE_MILLIS,
  isWanted: () => store.ui.view === "node",
  key: () => store.ui.nodeId,
  async read() {
    const { nodeId } = store.ui;
    const since = Date.now() - LOAD_MILLIS;
    const answer = await client.getTimeline({ nodeId, since, buckets: LOAD_BUCKETS, limit: 1 });
    store.setFetched({
      nodeLoad: answer.ok ? { nodeId, running: answer.value.nodes[0]?.running ?? [] } : null,
    });
  },
});

/** The run of a step can fail or be repaired without a change of the step's own row. */
export function failedRunPoll(client: Client, store: TopStore): Poll {
  const stepId = (): string => {
    const { ui, model } = store;
    const id = ui.view === "job" ? ui.jobId : ui.view === "runs" && failedJobId(ui, model);
    const job = id ? findJob(ui, model, id) : undefined;
    return job?.finishedAt && (job.flow || job.rerunOf) ? job.id : "";
  };
  return {
    isWanted: () => stepId() !== "",
    key: stepId,
    async read() {
      const jobId = stepId();
      const answer = await client.getJob(jobId, { stale: true });
      if (!answer.ok) return;
      const { failedRun } = answer.value.job ?? {};
      store.setPolled({ failedRun: failedRun && { jobId, reason: failedRun.reason } });
    },
  };
}

/** The spec is read once; the reasons for waiting change. */
export const specPoll = (client: Client, store: TopStore, specText: SpecText): Poll => ({
  isWanted: () => store.ui.view === "spec",
  key: () => store.ui.jobId,
  async read() {
    const { jobId: id, spec } = store.ui;
    let lines = spec?.id === id ? spec.lines : [];
    if (lines.length === 0) {
      const found = await client.getJob(id);
      if (!found.ok) return store.setFetched({ spec: { id, notes: [found.error.message], lines } });
      lines = found.value.job ? specText(found.value.job).trimEnd().split("\n") : [];
    }
    store.setFetched({ spec: { id, notes: await waitNotes(client, id), lines } });
  },
});

async function waitNotes(client: Client, jobId: string): Promise<readonly string[]> {
  const answer = await client.explainJob(jobId);
  if (!answer.ok) return [answer.error.message];
  const { waitingFor, nodes } = answer.value;
  const byReason = [...Map.groupBy(nodes, ({ reason }) => reason)];
  const obstacles = byReason.map(
    ([reason, same]) => `  ${same.map(({ nodeId }) => nodeId).join(", ")}: ${reason}`,
  );
  return waitingFor === "" ? [] : [waitingFor, ...obstacles];
}
