import type { GetChangesRequest } from "../../../proto/gen/nl/v1/history.ts";
import { mapResults, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { Change } from "../../model/notes/change-text.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { stepRuns } from "../../state/lineage/latest-runs.ts";
import { ownerName } from "../access/as-owner.ts";
import { findFlow } from "../flows/flows.ts";
import { maySeeValues } from "../jobs/redact-job.ts";
import { resolveJob } from "../jobs/resolve-job.ts";
import { withView } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { COMPARED_JOBS_MAX, findChanges, withoutNames } from "./find-changes.ts";

/** A notification is sent without the changes rather than late. */
const SEARCH_MILLIS_MAX = 2_000;

export const getChanges = withView<"getChanges">(async ({ context, caller, view, request }) => {
  const jobs = requestedJobs(view, caller, request);
  if (!jobs.ok) return jobs;
  const found = await findChanges(context, caller, jobs.value);
  if (!found.ok) return found;
  const comparisons = [...found.value].map(([job, comparison]) => {
    // The last success of a shared run may be a job that is not shared.
    const success = context.replica.view.jobs.get(comparison.successId as JobId);
    const maySee = success && maySeeValues(caller, job) && maySeeValues(caller, success);
    return maySee ? comparison : withoutNames(comparison);
  });
  return ok({ comparisons });
});

/** The kinds and counts for a notification, by job id. Only the jobs of `owner` are read. */
export async function readChanges(
  context: ApiContext,
  owner: string,
  jobIds: readonly string[],
): Promise<ReadonlyMap<string, readonly Change[]>> {
  const stored = jobIds.flatMap((id) => context.replica.view.jobs.get(id as JobId) ?? []);
  const caller = {
    principal: { kind: "user", name: ownerName({ principal: owner }), role: "viewer" },
    deadlineMillis: context.platform.clock.monotonicMillis() + SEARCH_MILLIS_MAX,
  } as const;
  const own = stored.filter(({ principal }) => principal === owner);
  const found = await findChanges(context, caller, own);
  const comparisons = found.ok ? [...found.value.values()].map(withoutNames) : [];
  return new Map(comparisons.map(({ jobId, changes }) => [jobId, changes]));
}

function requestedJobs(
  view: ClusterView,
  caller: Caller,
  { flow: name, jobIds }: GetChangesRequest,
): Result<readonly Job[], NlError> {
  if ((name === "") === (jobIds.length === 0) || jobIds.length > COMPARED_JOBS_MAX) {
    return failWith("invalid_argument", `specify a flow, or 1 to ${COMPARED_JOBS_MAX} jobs`);
  }
  if (name !== "") {
    const flow = findFlow(view, caller, name);
    // A deleted flow can still be shown, but has no job to compare.
    if (!flow.ok) return flow.error.code === "expired" ? ok([]) : flow;
    return ok(flow.value.jobs.flatMap(({ jobId }) => stepRuns(view, jobId).job ?? []));
  }
  return mapResults(jobIds, (id) => resolveJob(view, id));
}
