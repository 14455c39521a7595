import { type Flow, RUNNING_FLOW } from "../state/flows/flow.ts";
import { flowDeadline } from "../state/flows/time-out-flow.ts";
import type { Leadership } from "./leadership.ts";
import type { SleepLog } from "./leases/sleep-log.ts";

const POLL_MILLIS = 500;
/** Proposals in flight. The other flows wait for a later poll, so other entries get in between. */
const PROPOSED_MAX = 32;

/** Times out flows by log time. Apply checks the deadline again, so a repeat is harmless. */
export function startFlowTimeouts(leadership: Leadership, sleeps: SleepLog): void {
  const { replica } = leadership.options;
  const proposed = new Set<string>();
  const poll = (): void => {
    leadership.poll(POLL_MILLIS, poll);
    const flows = replica.view.records(RUNNING_FLOW);
    if (flows.size === 0) return;
    const now = replica.time();
    for (const [flowId, flow] of flows) {
      if (proposed.size >= PROPOSED_MAX) return;
      if (!isOverdue(flow, now, sleeps) || proposed.has(flowId)) continue;
      proposed.add(flowId);
      leadership.propose({ kind: "time-out-flow", flowId }, () => proposed.delete(flowId));
    }
  };
  leadership.poll(POLL_MILLIS, poll);
}

function isOverdue(flow: Flow, now: number, sleeps: SleepLog): boolean {
  const deadline = flowDeadline(flow);
  if (deadline === null || deadline > now) return false;
  return deadline + sleeps.inactiveMillis(now - flow.submittedAt) <= now;
}
