import type { WatchRequest } from "../../../proto/gen/nl/v1/watch.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import { newerRun } from "../../state/lineage/latest-runs.ts";
import { resolveJob } from "../jobs/resolve-job.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { parseRevision, type Revision } from "./revision.ts";
import type { WatchSink } from "./subscriber.ts";
import type { WatchHub, WatchSession } from "./watch-hub.ts";

/** Begins a watch: hello, a snapshot or the changes since a revision, then deltas. */
export async function watch(
  context: ApiContext & { readonly hub: WatchHub },
  caller: Caller,
  call: { readonly request: WatchRequest; readonly sink: WatchSink },
): Promise<Result<WatchSession, NlError>> {
  const { request, sink } = call;
  const since = revisionOf(request.sinceRevision);
  if (!since.ok) return since;
  const reading = needsBarrier(context, request, since.value)
    ? await readView(context, caller, false)
    : null;
  const jobId = resolveWatchedJob(context, request.jobId);
  // Without a leader the watch still starts from local state, but a job that is unknown here may
  // exist.
  if (!jobId.ok) {
    return reading?.ok === false && jobId.error.code === "not_found" ? reading : jobId;
  }
  const array = resolveWatchedJob(context, request.array);
  if (!array.ok) return array;
  const { jobs, nodes, events, status, finishedLimit, wholeArrays } = request;
  const filter = {
    jobs: jobs || jobId.value !== null,
    nodes,
    events,
    wholeArrays,
    jobId: jobId.value,
    array: array.value,
    latestRuns: request.latestRuns === true && !hasNewerRun(context, array.value),
  };
  return context.hub.subscribe(
    { caller, filter, wantsStatus: status, finishedLimit, since: since.value },
    sink,
  );
}

/** A job that was just submitted elsewhere, or a revision seen elsewhere, may not be here yet. */
function needsBarrier(context: ApiContext, request: WatchRequest, since: Revision | null): boolean {
  if (request.jobId !== "" || request.array !== "") return true;
  return (since?.index ?? 0) > context.replica.view.appliedIndex;
}

/** An earlier run can only be selected by its id, which shows its own elements. */
function hasNewerRun({ replica: { view } }: ApiContext, array: JobId | null): boolean {
  const job = array === null ? undefined : view.jobs.get(array);
  return job !== undefined && newerRun(view, job) !== undefined;
}

function resolveWatchedJob(context: ApiContext, id: string): Result<JobId | null, NlError> {
  if (id === "") return ok(null);
  const job = resolveJob(context.replica.view, id);
  return job.ok ? ok(job.value.id) : job;
}

function revisionOf(text: string): Result<Revision | null, NlError> {
  if (text === "") return ok(null);
  const revision = parseRevision(text);
  if (revision !== null) return ok(revision);
  return failWith("invalid_argument", "invalid revision", "use the revision of the last event");
}
