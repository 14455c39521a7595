import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { secretsOf } from "../../model/job-spec.ts";
import { mayAccess, type Owned } from "../../security/ownership.ts";
import { mayStillUse, ownerRights } from "../../state/access/owner-rights.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { isUserOf, SECRET } from "../../state/secrets/secret.ts";
import { auditedAs, authorOf, type Caller } from "../pipeline/caller.ts";
import { isAdmin, rejectStart, type StoredWork } from "./node-account.ts";

export const isOwner = (caller: Caller, object: Owned): boolean =>
  mayAccess({ principal: authorOf(caller.principal) }, object);

/** The caller that proposes a submission, and whether its jobs may use the secrets of all users. */
export type Submitter = { readonly caller: Caller; readonly mayUseAll: boolean };

/** A job, or the jobs of a flow. `subject` names it in errors. */
type Original = Owned & { readonly subject: string; readonly jobs: readonly Job[] };

/**
 * An unchanged rerun is submitted by the owner, with the rights that the original had and the owner
 * still has. The role of the real caller never adds to them.
 */
export function asOwner(
  view: ClusterView,
  caller: Caller,
  original: Original,
): Result<Submitter, NlError> {
  const specs = original.jobs.map(({ spec }) => spec.bytes);
  const mayUseAll = keepsAdminSecrets(view, original.jobs);
  return startAsOwner(view, caller, { ...original, specs, mayUseAll });
}

/** Like `asOwner`, for any work that the owner has stored. `mayUseAll` is what it was stored with. */
export function startAsOwner(
  view: ClusterView,
  caller: Caller,
  work: StoredWork & Pick<Submitter, "mayUseAll">,
): Result<Submitter, NlError> {
  const { subject, principal } = work;
  const { maySubmit, mayBeAdmin } = ownerRights(view, principal);
  if (!maySubmit) {
    const message = `${subject} belongs to ${ownerName(work)}, who may no longer submit jobs`;
    return failWith("refused", message, "submit a copy under your own name");
  }
  const needsAdmin = rejectStart(caller, view, work);
  if (needsAdmin !== null) return err(needsAdmin);
  // A restricted job stays restricted under either role (`restrictJobs`).
  const owner = inNameOf(caller, work, isAdmin(caller) && mayBeAdmin);
  return ok({ caller: owner, mayUseAll: work.mayUseAll && mayBeAdmin });
}

/** For proposing only: the real caller must have been authorized. The log entry names both. */
export const inNameOf = (caller: Caller, owner: Owned, asAdmin: boolean): Caller => ({
  ...caller,
  ...(!isOwner(caller, owner) && { person: ownerName({ principal: auditedAs(caller).by }) }),
  sharedBy: undefined,
  principal: { kind: "user", name: ownerName(owner), role: asAdmin ? "admin" : "submitter" },
  credential: null,
});

/** Whether the jobs have secrets that only an administrator could give them, and may keep all. */
function keepsAdminSecrets(view: ClusterView, jobs: readonly Job[]): boolean {
  const borrowed = jobs.flatMap((job) =>
    secretsOf(specOf(job.spec)).flatMap((name) => {
      const secret = view.records(SECRET).get(name);
      return secret === undefined || isUserOf(secret, job.principal) ? [] : [{ secret, job }];
    }),
  );
  return borrowed.length > 0 && borrowed.every(({ secret, job }) => mayStillUse(view, secret, job));
}

export const ownerName = ({ principal }: Owned): string => principal.replace(/^user\//, "");

/** The field of a rerun's response that names its owner to another caller. */
export const runsAs = (caller: Caller, object: Owned): { readonly runsAs?: string } =>
  isOwner(caller, object) ? {} : { runsAs: ownerName(object) };
