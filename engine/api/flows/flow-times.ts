import type { FlowInfo } from "../../../proto/gen/nl/v1/flows.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { runTimes } from "../../state/jobs/run-times.ts";
import { zoneOfJob } from "../../state/runs/recorded-time.ts";

type FlowTimes = Pick<FlowInfo, "scheduledAt" | "timezone" | "startedAt" | "finishedAt">;

/** The times of a flow come from its jobs, and are unknown once those have been deleted. */
export function flowTimes(view: ClusterView, flow: Flow): FlowTimes {
  const jobs = flow.jobs.flatMap(({ jobId }) => view.jobs.get(jobId) ?? []);
  const own = jobs.filter(({ links }) => links?.flow === flow.id);
  const first = jobs.find((job) => job.scheduled !== null);
  return {
    ...(jobs.length === flow.jobs.length && runTimes(view, own)),
    ...(first?.scheduled && { scheduledAt: first.scheduled.at, timezone: zoneOfJob(view, first) }),
  };
}
