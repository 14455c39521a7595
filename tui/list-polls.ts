import type { CallResult, Client, QueuedJob, ScheduleRun } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";
import type { JobFilter } from "../engine/model/jobs/job-filter.ts";
import { jobMatches } from "../engine/ui/view/job-order.ts";
import { flowMatches, queuedMatches, runMatches } from "../engine/ui/view/lists/row-filters.ts";
import { chosenSchedule } from "../engine/ui/view/schedule-selection.ts";
import { keptFilter } from "../engine/ui/view/typing.ts";
import type { View } from "../engine/ui/view/ui-state.ts";
import type { Poll } from "./poller.ts";
import { ROWS_MAX, readMatches } from "./read-matches.ts";
import type { TopStore } from "./store.ts";

type Reading = {
  readonly client: Client;
  readonly store: TopStore;
  readonly filter: JobFilter;
  /** A list is read beyond its first page only for a filter, and while that is unchanged. */
  readonly wantsMore: () => boolean;
};

/** The server reads every flow. */
const FLOWS_PAUSE_MILLIS = 4_000;
const RUNS_PAGE = 100;

/** The lists of pages 3 to 6, and a schedule's runs. */
export function listPolls(client: Client, store: TopStore): readonly Poll[] {
  const key = (): string =>
    (store.ui.view === "runs" ? `${store.ui.scheduleName} ` : "") + store.ui.filterText;
  const poll = (views: readonly View[], read: (reading: Reading) => CallResult<unknown>): Poll => ({
    ...(views.includes("flows") && { pauseMillis: FLOWS_PAUSE_MILLIS }),
    isWanted: () => views.includes(store.ui.view),
    key,
    async read() {
      const began = key();
      const wantsMore = (): boolean => store.ui.filterText !== "" && key() === began;
      const answer = await read({ client, store, filter: keptFilter(store.ui), wantsMore });
      if (!answer.ok) store.showMessage({ text: answer.error.message, tone: "error" });
    },
  });
  return [
    poll(["schedules", "runs"], readSchedules),
    poll(["runs"], readRuns),
    poll(["flows"], readFlows),
    poll(["queue"], readQueue),
    poll(["dead-letters"], readDeadLetters),
  ];
}

export const setReasons = (store: TopStore, rows: readonly QueuedJob[]): void =>
  store.setPolled({ queueReasons: new Map(rows.map(({ id, waitingFor }) => [id, waitingFor])) });

async function readSchedules({ client, store }: Reading): CallResult<unknown> {
  const answer = await client.listSchedules();
  if (answer.ok) store.setFetched({ schedules: answer.value.schedules });
  return answer;
}

async function readRuns({ client, store, filter, wantsMore }: Reading): CallResult<unknown> {
  const { scheduleName } = store.ui;
  const timezone = chosenSchedule(store.ui)?.definition?.timezone ?? "";
  const read = async (cursor: string): CallResult<{ runs: ScheduleRun[]; nextCursor: string }> => {
    const page = await client.listScheduleRuns({
      name: scheduleName,
      limit: RUNS_PAGE,
      before: Number(cursor),
    });
    if (!page.ok) return page;
    const { runs } = page.value;
    const oldestAt = runs[0]?.emptySince ?? runs[0]?.scheduledAt;
    return ok({ runs, nextCursor: runs.length < RUNS_PAGE ? "" : String(oldestAt) });
  };
  const answer = await readMatches({
    read,
    matches: ({ runs }) => runs.filter((run) => runMatches(filter, run, timezone)).reverse(),
    wantsMore,
  });
  if (answer.ok) store.setFetched({ runs: { scheduleName, rows: answer.value.rows } });
  return answer;
}

async function readFlows({ client, store, filter, wantsMore }: Reading): CallResult<unknown> {
  const answer = await readMatches({
    // Without a cursor, the only page also has the older flows that are running.
    read: (cursor) => client.listFlows("", wantsMore() ? cursor : undefined),
    matches: ({ flows }) => flows.filter((flow) => flowMatches(filter, flow)),
    wantsMore,
  });
  if (answer.ok) store.setFetched({ flows: answer.value.rows });
  return answer;
}

async function readQueue({ client, store, filter, wantsMore }: Reading): CallResult<unknown> {
  const answer = await readMatches({
    read: (cursor) => client.listQueue(ROWS_MAX, cursor),
    matches: ({ jobs }) => jobs.filter((job) => queuedMatches(filter, job, store.model)),
    wantsMore,
  });
  if (!answer.ok) return answer;
  const { rows, last } = answer.value;
  setReasons(store, rows);
  store.setFetched({ queue: { rows, total: last.total } });
  return answer;
}

async function readDeadLetters({ client, store, filter, wantsMore }: Reading): CallResult<unknown> {
  const answer = await readMatches({
    // An empty search counts them all, and gives each row the name of its flow.
    read: (cursor) => client.listJobs({ deadLetters: true, search: "", limit: ROWS_MAX, cursor }),
    matches: ({ jobs }) => jobs.filter((job) => jobMatches(job, filter)),
    wantsMore,
  });
  if (answer.ok)
    store.setFetched({ deadLetters: { rows: answer.value.rows, total: answer.value.last.total } });
  return answer;
}
