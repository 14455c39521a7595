import type { AttemptId } from "../model/ids.ts";
import { NOTHING_RAN } from "../model/jobs/run-facts.ts";
import type { HostOrders } from "../platform/host-link.ts";
import type { TaskStatus } from "../platform/task-host.ts";

/**
 * What the next heartbeat reports for attempts that the task host has rejected for longer than the
 * start timeout. They are first reported as starting, because the leader never orders such an
 * attempt again, even after an agent restart. When the leader then queries it, it is reported as
 * ended.
 */
export function reportRejected(
  { starts, declines }: Pick<HostOrders, "starts" | "declines">,
  givenUp: ReadonlyMap<AttemptId, string>,
): readonly TaskStatus[] {
  const reported: TaskStatus[] = [];
  for (const { attemptId, fence } of starts.map(({ request }) => request)) {
    const detail = givenUp.get(attemptId);
    if (detail === undefined) continue;
    reported.push({ ...NOTHING_RAN, attemptId, fence, phase: "starting", detail });
  }
  for (const { attemptId, fence, end } of declines) {
    const detail = givenUp.get(attemptId);
    if (detail === undefined || end !== "agent-fault") continue;
    reported.push({ ...NOTHING_RAN, attemptId, fence, phase: "exited", end, detail });
  }
  return reported;
}
