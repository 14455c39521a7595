import { clip } from "../../lib/text/clean-text.ts";
import { runParameters } from "../../model/jobs/run-parameters.ts";
import type { EndedJob } from "../../model/notifications/notification-subject.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { flowById } from "./flow.ts";

/** These limit the size of a pending notification. The rest is cut off. */
const PARAMETERS_MAX = 32;
const VALUE_LENGTH_MAX = 200;

/** What a notification reports about a finished job. */
export function endedJob(view: ClusterView, job: Job): EndedJob {
  const { id, state, reason, principal, submittedAt, run, scheduled } = job;
  const spec = specOf(job.spec);
  const parameters = Object.entries(runParameters(spec))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .slice(0, PARAMETERS_MAX)
    .map(([name, value]) => [clip(name, VALUE_LENGTH_MAX), clip(value, VALUE_LENGTH_MAX)]);
  return {
    id,
    name: spec.name,
    state,
    reason,
    by: principal,
    submittedAt,
    exitCode: run?.exitCode ?? null,
    node: run?.nodeId ?? null,
    detail: run?.detail ?? "",
    finishedAt: run?.finishedAt ?? null,
    scheduled: scheduled && {
      schedule: scheduled.schedule,
      at: scheduled.at,
      timezone: scheduled.timezone,
    },
    flow: flowOf(view, job),
    parameters: Object.fromEntries(parameters),
  };
}

function flowOf(view: ClusterView, { id, links }: Job): EndedJob["flow"] {
  const flow = flowById(view, links?.flow ?? "");
  const member = flow?.jobs.find(({ jobId }) => jobId === id);
  if (flow === undefined || member === undefined) return null;
  const timedOut = flow.progress?.timedOut ?? false;
  return { id: flow.id, name: flow.name, step: member.name, timedOut };
}
