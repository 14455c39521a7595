import type { Client } from "../engine/client/client.ts";
import type { JobFilter } from "../engine/model/jobs/job-filter.ts";
import { jobMatches } from "../engine/ui/view/job-order.ts";
import { type JobSearch, wantedSearch } from "../engine/ui/view/lists/job-search.ts";
import { keptFilter } from "../engine/ui/view/typing.ts";
import type { Found } from "../engine/ui/view/ui-state.ts";
import type { Poll } from "./poller.ts";
import { ROWS_MAX, readMatches } from "./read-matches.ts";
import type { TopStore } from "./store.ts";

/** Searches all stored jobs for the open list: the watch lacks older jobs and array elements. */
export function searchPoll(client: Pick<Client, "listJobs">, store: TopStore): Poll {
  const key = (): string => JSON.stringify(wantedSearch(store.ui));
  return {
    isWanted: () => wantedSearch(store.ui) !== null,
    key,
    async read() {
      const [wanted, began] = [wantedSearch(store.ui), key()];
      if (wanted === null) return;
      const wantsMore = (): boolean => key() === began;
      const result = await search(client, wanted, { filter: keptFilter(wanted), wantsMore });
      if (wantsMore())
        store.setFetched({ found: { ...store.ui.found, [wanted.list]: { ...wanted, ...result } } });
    },
  };
}

async function search(
  client: Pick<Client, "listJobs">,
  { list, scope, filterText }: JobSearch,
  { filter, wantsMore }: { readonly filter: JobFilter; readonly wantsMore: () => boolean },
): Promise<Pick<Found, "rows" | "note">> {
  const withElements = list === "node" || filter.nodes.length + filter.ids.length > 0;
  const within = { jobs: {}, node: { nodeId: scope }, array: { array: scope, latestRuns: true } }[
    list
  ];
  const request = { ...within, search: filterText, withElements, limit: ROWS_MAX };
  const inStates = (states: string[]) =>
    readMatches({
      read: (cursor) => client.listJobs({ ...request, states, cursor }),
      // The server also matches the middle of an ID.
      matches: ({ jobs }) => jobs.filter((job) => jobMatches(job, filter)),
      wantsMore,
    });
  const newest = await inStates([]);
  if (!newest.ok) return { rows: [], note: `search failed: ${newest.error.message}` };
  const { rows, last } = newest.value;
  if (last.nextCursor === "") return { rows, note: "" };
  // An element can run for longer than all of these.
  const active = withElements ? await inStates(["assigned", "running"]) : null;
  const all = [...rows, ...(active?.ok ? active.value.rows : [])];
  return {
    rows: [...new Map(all.map((job) => [job.id, job])).values()],
    note: "narrow the filter to see older jobs",
  };
}
