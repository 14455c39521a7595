import { secretsOf } from "../model/job-spec.ts";
import { mayStillUse, ownerRights } from "../state/access/owner-rights.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { rejectExcess } from "../state/jobs/submit-jobs.ts";
import { SECRET } from "../state/secrets/secret.ts";
import { removedInput, uncertainDependency } from "./inputs/removed-input.ts";

/**
 * Why a rerun of a job for its own user would be rejected now; null if it would be accepted. It
 * reads only the state, so nothing is proposed in vain and every node gives the same answer.
 */
export function rerunObstacle(view: ClusterView, job: Job): string | null {
  if (!ownerRights(view, job.principal).maySubmit) {
    return `${subjectName(job.principal)} may no longer submit jobs`;
  }
  const excess = rejectExcess({ state: view, principal: job.principal }, job.spec, 0);
  if (excess !== null) {
    return `${subjectName(excess.principal)} has reached the job quota of ${excess.limit}`;
  }
  const overlap = view.upward.rejectOverlap(view, job);
  if (overlap !== null) return `schedule ${overlap.name} is still running job ${overlap.jobId}`;
  for (const name of secretsOf({ ...specOf(job.spec), notify: [] })) {
    const secret = view.records(SECRET).get(name);
    if (secret === undefined) return `secret ${name} does not exist`;
    if (!mayStillUse(view, secret, job))
      return `${subjectName(job.principal)} may not use the secret ${name}`;
  }
  const removed =
    removedInput(view, job)?.jobId ?? uncertainDependency(view, job, specOf(job.spec).after);
  return removed === null ? null : `its dependency ${removed} has been deleted`;
}

const subjectName = (subject: string): string => subject.replace(/^user\//, "");
