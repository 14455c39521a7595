import type { Client } from "../engine/client/client.ts";
import { zoneRules } from "../engine/lib/time/zone-rules.ts";
import { adoptZoneTable } from "../engine/lib/time/zone-table.ts";
import { LOSSES_MILLIS, lossesKey } from "../engine/ui/view/losses-key.ts";
import { FIRST_PAGE, TEXT_VIEWS, type View } from "../engine/ui/view/ui-state.ts";
import {
  eventsPoll,
  failedRunPoll,
  nodeLoadPoll,
  nodeLogPoll,
  type SpecText,
  specPoll,
} from "./detail-polls.ts";
import { listPolls, setReasons } from "./list-polls.ts";
import type { Poll } from "./poller.ts";
import { ROWS_MAX } from "./read-matches.ts";
import { searchPoll } from "./search-poll.ts";
import type { TopStore } from "./store.ts";

/** The server reads every job for it. */
const OVERVIEW_PAUSE_MILLIS = 30_000;
const OVERVIEW_ROWS = 100;

/** Everything that `nl top` polls. Nothing is requested while it is disconnected. */
export const createPolls = (client: Client, store: TopStore, specText: SpecText): readonly Poll[] =>
  [
    usagePoll(client, store),
    attentionPoll(client, store),
    overviewPoll(client, store),
    lossesPoll(client, store),
    reasonsPoll(client, store),
    searchPoll(client, store),
    eventsPoll(client, store),
    nodeLogPoll(client, store),
    nodeLoadPoll(client, store),
    failedRunPoll(client, store),
    specPoll(client, store, specText),
    viewerPoll(client, store),
    zonesPoll(client, store),
    ...listPolls(client, store),
  ].map((poll) => ({
    ...poll,
    isWanted: () => store.model.connection.kind === "attached" && poll.isWanted(),
  }));

const isOpen = ({ ui }: TopStore, ...views: readonly View[]): boolean => views.includes(ui.view);

/** After a failure, usage is unknown, which is not an error. */
const usagePoll = (client: Client, store: TopStore): Poll => ({
  isWanted: () => !isOpen(store, "schedules", "runs", "flows", ...TEXT_VIEWS),
  async read() {
    const answer = await client.getLiveUsage();
    if (!answer.ok) return store.setPolled({ usage: null });
    const nodes = new Map(answer.value.nodes.map((node) => [node.nodeId, node]));
    const jobs = new Map(answer.value.jobs.map((job) => [job.jobId, job]));
    store.setPolled({ usage: { nodes, jobs } });
  },
});

/** After a failure nothing is listed, and nothing is called well. */
const attentionPoll = (client: Client, store: TopStore): Poll => ({
  isWanted: () => isOpen(store, ...FIRST_PAGE, "jobs"),
  // With a key, the pause grows if the server needs long to read every job.
  key: () => "attention",
  async read() {
    const answer = await client.getAttention({ limit: OVERVIEW_ROWS, stale: true });
    store.setAttention(answer.ok ? answer.value : null);
  },
});

const overviewPoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: OVERVIEW_PAUSE_MILLIS,
  isWanted: () => isOpen(store, ...FIRST_PAGE, "jobs"),
  async read() {
    const answer = await client.getOverview({ buckets: 1, limit: OVERVIEW_ROWS });
    store.setPolled({ overview: answer.ok ? answer.value : null });
  },
});

const lossesPoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: LOSSES_MILLIS,
  isWanted: () => isOpen(store, "problems", "cluster"),
  key: () => lossesKey(store.model),
  async read() {
    const answer = await client.getLosses({ stale: true });
    store.setPolled({ losses: answer.ok ? answer.value : null });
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

const zonesPoll = (client: Client, store: TopStore): Poll => ({
  pauseMillis: OVERVIEW_PAUSE_MILLIS,
  isWanted: () => true,
  async read() {
    const answer = await client.getTimeZones(zoneRules().version);
    if (!answer.ok) return;
    adoptZoneTable(answer.value);
    store.setPolled({});
  },
});

/** The queue supplies the wait reasons of every list. */
const reasonsPoll = (client: Client, store: TopStore): Poll => ({
  isWanted: () =>
    (store.model.status?.counts?.pending ?? 0) > 0 &&
    !isOpen(store, "schedules", "runs", "flows", "queue", "dead-letters", ...TEXT_VIEWS),
  async read() {
    const answer = await client.listQueue(ROWS_MAX);
    setReasons(store, answer.ok ? answer.value.jobs : []);
  },
});
