import type { Client } from "../engine/client/client.ts";
import { failedArrayId } from "../engine/ui/view/failed-job.ts";
import { createModel, reduce } from "../engine/ui/view/model.ts";
import { followedJob } from "../engine/ui/view/ui-state.ts";
import type { TopStore } from "./store.ts";
import { StreamFollower } from "./stream-follower.ts";

/** For larger arrays, failed and unfinished elements are loaded first. */
const ELEMENTS_MAX = 10_000;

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

/** Keeps the elements of the open array, or of a failed one that the page explains, up to date in the store. */
export function followElements(client: Client, store: TopStore): StreamFollower {
  const open = (array: string, signal: AbortSignal): void => {
    const elements = createModel(Date.now(), ELEMENTS_MAX);
    const rows = { jobs: true, nodes: false, status: false, jobId: "", array, latestRuns: true };
    const watching = client.watch({ ...rows, finishedLimit: ELEMENTS_MAX }, (event) => {
      reduce(elements, event, Date.now());
      if (!signal.aborted) store.setElements(elements);
    });
    signal.addEventListener("abort", () => {
      watching.stop();
      store.setElements(null);
    });
  };
  return new StreamFollower(() => store.ui.arrayId || failedArrayId(store.ui, store.model), open);
}
