import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { getJob } from "../../../engine/api/jobs/get-job.ts";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { BackfillScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "../api-cluster.ts";
import { type LoadCluster, successOf } from "../loads/load-cluster.ts";
import { HOUR } from "../weeks/definition.ts";
import type { RepairKind } from "./scenario.ts";
import type { Attempt, WorkLog } from "./work-log.ts";

/** Each command is followed by `settle`. */
export type Site = { readonly cluster: LoadCluster; readonly log: WorkLog; settle(): void };

/** Repairs a time if it has failed. */
export async function repair(site: Site, at: number, how: RepairKind): Promise<void> {
  const { cluster, log } = site;
  const failed = log.latestOf(at).find(({ result }) => result === "failed");
  if (failed === undefined) return;
  log.fixed.add(at);
  const flow = cluster.runAt("load", at)?.flowId;
  if (how === "backfill") return backfill(site, at);
  if (!flow) return rerunStep(site, failed, how);
  if (how === "all") log.restart(at);
  if (how === "timeout") await rerunStep(site, failed, how);
  const resumed = await resume(site, flow, how !== "all");
  // The rerun of the last step leaves nothing to resume.
  if (log.workOf(at) === "failed" || how === "all") successOf(resumed);
  site.settle();
}

/** The source keeps its rows, so a late repair follows the hint that reads them again. */
async function resume({ cluster }: Site, flow: string, onlyFailed: boolean) {
  const request = { flow, newFlowId: cluster.newId(), onlyFailed };
  const first = await rerunFlow(cluster.context, ALICE, request);
  const flags = first.ok
    ? null
    : first.error.hint?.match(/^to create them again: .* --failed (.*);/);
  if (!flags?.[1]) return first;
  const fromSteps = flags[1].split(" ").filter((word) => word !== "--from-step");
  const again = RerunFlowRequest.fromPartial({ ...request, options: { fromSteps } });
  return rerunFlow(cluster.context, ALICE, again);
}

async function rerunStep(site: Site, { task }: Attempt, how: RepairKind): Promise<void> {
  const { context, newId } = site.cluster;
  const found = successOf(await getJob(context, ALICE, { jobId: task.jobId, stale: false })).job;
  const jobId = found?.array || task.jobId;
  const own = successOf(await getJob(context, ALICE, { jobId, stale: false })).job?.spec;
  assert(own !== undefined, "a job has a spec");
  const spec = how === "timeout" ? { ...own, timeoutMillis: 2 * HOUR } : undefined;
  successOf(await rerunJob(context, ALICE, { jobId, newJobId: newId(), spec, onlyFailed: false }));
  site.settle();
}

async function backfill(site: Site, at: number): Promise<void> {
  const { context, newId } = site.cluster;
  const time = `${new Date(at).toISOString().slice(0, 19)}Z`;
  const request = { name: "load", from: time, to: time, backfillId: newId() };
  site.log.restart(at);
  successOf(await backfillSchedule(context, ALICE, BackfillScheduleRequest.fromPartial(request)));
  site.settle();
}
