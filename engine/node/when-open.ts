import { OLDEST_LEVEL } from "../model/feature-level.ts";
import type { Replica } from "../replica/replica.ts";

/** Calls `start` once the view is whole. Below `OLDEST_LEVEL`, it lacks the records of all job data. */
export function whenOpen(replica: Pick<Replica, "view" | "listen">, start: () => void): void {
  if (replica.view.featureLevel >= OLDEST_LEVEL) {
    start();
    return;
  }
  const unlisten = replica.listen({
    onRestored: () => {
      unlisten();
      start();
    },
  });
}
