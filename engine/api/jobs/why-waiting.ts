import { WhyWaiting } from "../../scheduler/why-waiting.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** On any node: what only the leader knows of the others is as old as its last word. */
export function whyWaiting({ replica, digests }: ApiContext): WhyWaiting {
  const hearings = [...digests.hearings()];
  return new WhyWaiting({
    view: replica.view,
    now: replica.time(),
    suspects: new Set(hearings.filter(([, { suspect }]) => suspect).map(([id]) => id)),
    lowOnDisk: new Set(hearings.filter(([, { lowOnDisk }]) => lowOnDisk).map(([id]) => id)),
  });
}
