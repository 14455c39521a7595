import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Owned } from "../../security/ownership.ts";
import { ownerRights } from "../../state/access/owner-rights.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { ScheduleOutline } from "../../state/schedule-queries.ts";
import { authorOf, type Caller, mayUseByRole, sharedFor } from "../pipeline/caller.ts";
import { permissionDenied } from "../pipeline/permission-denied.ts";
import { inNameOf, isOwner, ownerName, type Submitter, startAsOwner } from "./as-owner.ts";
import { isAdmin, rejectStart } from "./node-account.ts";

/** A request to start stored work: a schedule, or a job or flow that is to run again. */
type Start = {
  readonly method: string;
  readonly object: Owned;
  /** The rights that the caller's role gives the work. */
  readonly byRole: () => Result<Submitter, NlError>;
  /** Why the work is not the present definition of the shared schedule; null if it is. */
  readonly rejectOtherWork: (schedule: ScheduleOutline) => NlError | null;
};

/**
 * The only place where membership starts work. `team` is the owner's consent to the schedule's
 * present definition, so that runs with the schedule's rights. Any other work needs a role.
 */
export function authorizeStart(
  view: ClusterView,
  caller: Caller,
  { method, object, byRole, rejectOtherWork }: Start,
): Result<Submitter, NlError> {
  const schedule = isOwner(caller, object) ? undefined : sharedFor(caller, method, object);
  const other = schedule && rejectOtherWork(schedule);
  const asMember = other ? err(other) : schedule && withScheduleRights(view, caller, schedule);
  if (asMember?.ok) return asMember;
  const own = mayUseByRole(caller, method, object)
    ? byRole()
    : err(permissionDenied(caller.principal, method));
  return own.ok ? own : (asMember ?? err(withTeamHint(view, caller, { object, error: own.error })));
}

/** The administrator who invites a team's members does not become one, and no role replaces that. */
function withTeamHint(
  view: ClusterView,
  caller: Caller,
  { object, error }: { readonly object: Owned; readonly error: NlError },
): NlError {
  if (error.code !== "forbidden" || !isAdmin(caller) || isOwner(caller, object)) return error;
  const team = view.upward.sharingTeam(view, object);
  const self = ownerName({ principal: authorOf(caller.principal) });
  if (team === undefined || team.members.includes(self)) return error;
  const join = `nl team set ${team.id} --members ${[...team.members, self].join(",")}`;
  return { ...error, hint: `the members of team ${team.id} can also start it; to join: ${join}` };
}

/** With the member's own role, the jobs would be restricted, and might never find a node. */
function withScheduleRights(
  view: ClusterView,
  caller: Caller,
  schedule: ScheduleOutline,
): Result<Submitter, NlError> {
  const asAdmin = schedule.mayUseAll && ownerRights(view, schedule.principal).mayBeAdmin;
  return startAsOwner(view, inNameOf(caller, schedule, asAdmin), workOf(schedule));
}

export const workOf = ({ id, principal, mayUseAll, jobs }: ScheduleOutline) => ({
  subject: `schedule ${id}`,
  principal,
  mayUseAll,
  specs: jobs.map(({ spec }) => spec),
});

/** For new runs, whose jobs the state machine submits with the schedule's rights. */
export function rejectNewRuns(
  view: ClusterView,
  caller: Caller,
  {
    schedule,
    ...start
  }: Pick<Start, "method" | "rejectOtherWork"> & { readonly schedule: ScheduleOutline },
): NlError | null {
  const byRole = (): Result<Submitter, NlError> => {
    const rejection = rejectStart(caller, view, workOf(schedule));
    return rejection === null ? ok({ caller, mayUseAll: false }) : err(rejection);
  };
  const allowed = authorizeStart(view, caller, { ...start, object: schedule, byRole });
  return allowed.ok ? null : allowed.error;
}
