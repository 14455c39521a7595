import { secretsOf } from "../lib/job-spec.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { refuseExcess } from "../state/commands/submit-jobs.ts";
import { SECRET } from "../state/kinds/secret.ts";
import { mayStillUse, ownerRights } from "../state/owner-rights.ts";
import { specOf } from "../state/spec-of.ts";

/**
 * Why a rerun of a job for its own user would be rejected now; null if it would be accepted. It
 * reads only the state, so nothing is proposed in vain and every node gives the same answer.
 */
export function whyNotAgain(view: ClusterView, job: Job): string | null {
  if (!ownerRights(view, job.principal).maySubmit) {
    return `${nameOf(job.principal)} may no longer submit jobs`;
  }
  const excess = refuseExcess({ state: view, principal: job.principal }, job.spec, 0);
  if (excess !== null) {
    return `${nameOf(excess.principal)} has jobs up to the quota, ${excess.limit}`;
  }
  for (const name of secretsOf({ ...specOf(job.spec), notify: [] })) {
    const secret = view.records(SECRET).get(name);
    if (secret === undefined) return `there is no secret ${name}`;
    if (!mayStillUse(view, secret, job))
      return `${nameOf(job.principal)} may not use the secret ${name}`;
  }
  return null;
}

const nameOf = (payer: string): string => payer.replace(/^user\//, "");
