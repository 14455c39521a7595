import type { CallResult, Client } from "../engine/client/client.ts";
import type { View } from "../engine/ui/view/ui-state.ts";
import type { Poll } from "./poller.ts";
import type { TopStore } from "./store.ts";

const PAUSE_MILLIS = 1_500;
/** The server reads every flow or every job for these. */
const [FLOWS_PAUSE_MILLIS, OVERVIEW_PAUSE_MILLIS] = [4_000, 30_000];
const ROWS_MAX = 500;
const OVERVIEW_ROWS = 100;
const RUNS_MAX = 100;

/** Everything that `nl top` polls. Nothing is requested while it is disconnected. */
export const createPolls = (client: Client, store: TopStore): readonly Poll[] =>
  [
    usagePoll(client, store),
    overviewPoll(client, store),
    queuePoll(client, store),
    runsPoll(client, store),
    viewerPoll(client, store),
    ...pagePolls(client, store),
  ].map((poll) => ({
    ...poll,
    isWanted: () => store.model.connection.kind === "attached" && poll.isWanted(),
  }));

const isOpen = ({ ui }: TopStore, ...views: readonly View[]): boolean => views.includes(ui.view);

/** An older server rejects the call. Usage is then unknown, which is not an error. */
const usagePoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: PAUSE_MILLIS,
  isWanted: () => !isOpen(store, "schedules", "runs", "flows"),
  async read() {
    const answer = await client.getLiveUsage();
    if (!answer.ok) return store.setPolled({ usage: null });
    const nodes = new Map(answer.value.nodes.map((node) => [node.nodeId, node]));
    const jobs = new Map(answer.value.jobs.map((job) => [job.jobId, job]));
    store.setPolled({ usage: { nodes, jobs } });
  },
});

/** Without an overview, failures are counted from the watch. */
const overviewPoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: OVERVIEW_PAUSE_MILLIS,
  isWanted: () => isOpen(store, "cluster", "activity", "jobs"),
  async read() {
    const answer = await client.getOverview({ buckets: 1, limit: OVERVIEW_ROWS });
    store.setPolled({ overview: answer.ok ? answer.value : null });
  },
});

/** A user's role can change while the screen is open. */
const viewerPoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: OVERVIEW_PAUSE_MILLIS,
  isWanted: () => true,
  async read() {
    const answer = await client.whoAmI();
    if (answer.ok) store.setPolled({ viewer: answer.value });
  },
});

/** The queue also supplies the wait reasons of every other list. */
const queuePoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: PAUSE_MILLIS,
  isWanted: () =>
    isOpen(store, "queue") ||
    ((store.model.status?.counts?.pending ?? 0) > 0 &&
      !isOpen(store, "schedules", "runs", "flows", "dead-letters")),
  async read() {
    const answer = await client.listQueue(ROWS_MAX);
    const rows = answer.ok ? answer.value.jobs : [];
    store.setPolled({ queueReasons: new Map(rows.map(({ id, waitingFor }) => [id, waitingFor])) });
    if (answer.ok) store.setLists({ queue: { rows, total: answer.value.total } });
    else if (isOpen(store, "queue"))
      store.showMessage({ text: answer.error.message, tone: "error" });
  },
});

function runsPoll(client: Client, store: TopStore): Poll {
  return {
    pauseMillis: PAUSE_MILLIS,
    isWanted: () => isOpen(store, "runs"),
    async read() {
      const { scheduleName } = store.ui;
      const answer = await client.listScheduleRuns({ name: scheduleName, limit: RUNS_MAX });
      if (!answer.ok) return store.showMessage({ text: answer.error.message, tone: "error" });
      store.setLists({ runs: { scheduleName, rows: answer.value.runs.toReversed() } });
    },
  };
}

function pagePolls(client: Client, store: TopStore): readonly Poll[] {
  const page = <T>(view: View, call: () => CallResult<T>, apply: (value: T) => void): Poll => ({
    pauseMillis: view === "flows" ? FLOWS_PAUSE_MILLIS : PAUSE_MILLIS,
    isWanted: () => isOpen(store, view) || (view === "schedules" && isOpen(store, "runs")),
    async read() {
      const answer = await call();
      if (answer.ok) apply(answer.value);
      else store.showMessage({ text: answer.error.message, tone: "error" });
    },
  });
  return [
    page(
      "schedules",
      () => client.listSchedules(),
      ({ schedules }) => store.setSchedules(schedules),
    ),
    page(
      "flows",
      () => client.listFlows(""),
      ({ flows }) => store.setLists({ flows }),
    ),
    page(
      "dead-letters",
      () => client.listJobs({ deadLetters: true, limit: ROWS_MAX }),
      ({ jobs, total }) => store.setLists({ deadLetters: { rows: jobs, total } }),
    ),
  ];
}
