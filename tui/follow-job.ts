import type { Client } from "../engine/client/client.ts";
import { followedJob } from "../engine/ui/view/ui-state.ts";
import type { TopStore } from "./store.ts";
import { StreamFollower } from "./stream-follower.ts";

/** Keeps the open or previewed job and its attempts up to date in the store. */
export function followJob(client: Client, store: TopStore): StreamFollower {
  const open = (jobId: string, signal: AbortSignal): void => {
    const request = { jobs: true, nodes: false, status: false, jobId, finishedLimit: 1 };
    const watching = client.watch({ ...request, latestRuns: true }, (event) => {
      if (event.kind !== "snapshot" && event.kind !== "delta") return;
      const job = event.jobs.findLast(({ id }) => id === jobId);
      if (job !== undefined && !signal.aborted) store.setFetched({ detail: job });
    });
    signal.addEventListener("abort", () => watching.stop());
  };
  return new StreamFollower(() => followedJob(store.ui), open);
}
