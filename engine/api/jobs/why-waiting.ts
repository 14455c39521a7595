import { WhyWaiting } from "../../scheduler/why-waiting.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** Only the leader knows the times, and no reason mentions them. */
const WITHOUT_TRIALS = { isStrict: true, trialAt: Infinity, endsAt: Infinity };

/** Runs on any node. Leader-only information about nodes is as old as the last digest. */
export function whyWaiting({ replica, digests }: ApiContext): WhyWaiting {
  const contacts = [...digests.contacts()];
  return new WhyWaiting({
    view: replica.view,
    now: replica.time(),
    suspects: new Set(contacts.filter(([, { suspect }]) => suspect).map(([id]) => id)),
    lowOnDisk: new Set(contacts.filter(([, { lowOnDisk }]) => lowOnDisk).map(([id]) => id)),
    avoidances: contacts.flatMap(([nodeId, { failures }]) =>
      (failures?.scopes ?? []).map((scope) => ({ nodeId, scope, ...WITHOUT_TRIALS })),
    ),
  });
}
