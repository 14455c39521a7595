import type { AttemptId } from "../model/ids.ts";
import { NOTHING_RAN } from "../model/run-facts.ts";
import type { HostOrders } from "../platform/host-link.ts";
import type { TaskStatus } from "../platform/task-host.ts";

/**
 * What the next beat tells of attempts that the task host has refused for longer than a start may
 * take: at first that they start. What the log shows as starting is never ordered anew, not even for
 * the next life of this agent; the leader asks what has become of it, and hears that it has ended.
 */
export function reportRejected(
  { starts, declines }: Pick<HostOrders, "starts" | "declines">,
  givenUp: ReadonlyMap<AttemptId, string>,
): readonly TaskStatus[] {
  const told: TaskStatus[] = [];
  for (const { attemptId, fence } of starts.map(({ request }) => request)) {
    const detail = givenUp.get(attemptId);
    if (detail === undefined) continue;
    told.push({ ...NOTHING_RAN, attemptId, fence, phase: "starting", detail });
  }
  for (const { attemptId, fence, end } of declines) {
    const detail = givenUp.get(attemptId);
    if (detail === undefined || end !== "agent-fault") continue;
    told.push({ ...NOTHING_RAN, attemptId, fence, phase: "exited", end, detail });
  }
  return told;
}
