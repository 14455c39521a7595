import { WhyWaiting } from "../../scheduler/why-waiting.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** Runs on any node. Leader-only information about nodes is as old as the last digest. */
export function whyWaiting({ replica, digests }: ApiContext): WhyWaiting {
  const hearings = [...digests.hearings()];
  return new WhyWaiting({
    view: replica.view,
    now: replica.time(),
    suspects: new Set(hearings.filter(([, { suspect }]) => suspect).map(([id]) => id)),
    lowOnDisk: new Set(hearings.filter(([, { lowOnDisk }]) => lowOnDisk).map(([id]) => id)),
  });
}
