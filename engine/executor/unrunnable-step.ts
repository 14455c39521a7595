import type { JobId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { removedField, removedFieldText } from "../model/jobs/removed-fields.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { type Flow, flowById } from "../state/flows/flow.ts";
import { isArray } from "../state/flows/job-relations.ts";
import { specOf } from "../state/jobs/spec-of.ts";

/** Each step of a flow would otherwise read the specs of all others. */
const candidates = new WeakMap<Flow["jobs"], readonly JobId[]>();

/**
 * Why a job must not start: it has a removed field, or a step of its scheduled run with `allow_failure`
 * has one. That run would complete, and move the cursor past work that was never tried (ADR-0172).
 */
export function unrunnableCause(view: ClusterView, job: Job, spec: JobSpec): string | null {
  const own = removedFieldText(spec);
  if (own !== null || job.scheduled === null || spec.isFinally) return own;
  const whole = job.links?.array ? view.jobs.get(job.links.array) : job;
  const flow = flowById(view, whole?.links?.flow ?? "");
  if (flow === undefined) return null;
  const step = candidates
    .getOrInsertComputed(flow.jobs, () => optionalWithRemovedField(view, flow))
    .flatMap((id) => view.jobs.get(id) ?? [])
    .find(isUntried);
  if (step === undefined) return null;
  const name = flow.jobs.find(({ jobId }) => jobId === step.id)?.name;
  return `step ${name} of this run cannot run: ${removedFieldText(specOf(step.spec))}`;
}

const optionalWithRemovedField = (view: ClusterView, { jobs }: Flow): readonly JobId[] =>
  jobs.flatMap(({ jobId }) => {
    const job = view.jobs.get(jobId);
    const spec = job && specOf(job.spec);
    return spec?.allowFailure && removedField(spec) !== null ? jobId : [];
  });

/** A step that began before the upgrade has had its chance. An array does not show whether it did. */
function isUntried(job: Job): boolean {
  const { state, reason } = job;
  if (state === "completed" || state === "cancelled") return false;
  return isArray(job) || state === "pending" || state === "assigned" || reason === "not-started";
}
