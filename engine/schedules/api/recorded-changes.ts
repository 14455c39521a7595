import {
  type ScheduleChange as ChangeMessage,
  type ScheduleDefinition as DefinitionMessage,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { inNameOf, isOwner, ownerName } from "../../api/access/as-owner.ts";
import { isAdmin, rejectStart } from "../../api/access/node-account.ts";
import { type Caller, mayUseByRole } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { withoutRestriction } from "../../model/jobs/restricted.ts";
import { teamNameOf } from "../../model/users/team-name.ts";
import type { Owned } from "../../security/ownership.ts";
import { isRestrictedSpec, markOf } from "../../state/access/restricted-spec.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { blobsOf } from "../../state/uploads/pinned-uploads.ts";
import { archivesOf } from "../../state/uploads/upload-list.ts";
import { hasSameJobs } from "../state/changes/record-change.ts";
import { SCHEDULE_CHANGE, type ScheduleChange } from "../state/changes/schedule-change.ts";
import { unknownSchedule } from "../state/rejection.ts";
import { historyOf, RUN_HISTORY, type RunHistory } from "../state/runs/run-history.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { statelessMessage } from "./schedule-message.ts";

/**
 * The changes of a schedule, and which of them the caller can undo. An undo is an ordinary
 * `PutSchedule` of a definition that the caller may not have read. It must therefore never change
 * the owner, or give a definition rights that it did not have.
 *
 * Example: Bea removes her `report`. If an administrator undid that, her commands would run with the
 * administrator's rights. The administrator can only export the definition, and apply it knowingly.
 */
export function recordedChanges(
  context: ApiContext,
  caller: Caller,
  name: string,
): Result<readonly ChangeMessage[], NlError> {
  const changes = readableChanges(context.replica.view, caller, name);
  return changes.ok ? ok(changes.value.map((one) => changeMessage(context, caller, one))) : changes;
}

function readableChanges(
  view: ClusterView,
  caller: Caller,
  name: string,
): Result<readonly ScheduleChange[], NlError> {
  const histories = historiesOf(view, caller, name);
  const [first] = histories;
  if (first === undefined) return err(unknownSchedule(name));
  const changesOf = ({ id }: RunHistory) => view.index(SCHEDULE_CHANGE).of(id);
  const readable = histories.filter((history) =>
    [history, ...changesOf(history)].some((one) => mayRead(caller, one)),
  );
  if (readable.length === 0) return denied(first);
  return ok(readable.map(changesOf).find(({ length }) => length > 0) ?? []);
}

/** The jobs, declared parameters and file before a change. They must stay with their source. */
export function recordedJobs(
  context: ApiContext,
  caller: Caller,
  {
    name,
    source,
    number,
  }: Pick<DefinitionMessage, "name" | "source"> & { readonly number: number },
): Result<Pick<DefinitionMessage, "jobs"> & Pick<Schedule, "parameters" | "origin">, NlError> {
  const changes = readableChanges(context.replica.view, caller, name);
  if (!changes.ok) return changes;
  const change = changes.value.find((one) => one.number === number);
  const earlier = change && changeMessage(context, caller, change).before?.definition;
  if (change?.before && earlier?.source === source)
    return ok({
      jobs: earlier.jobs,
      parameters: change.before.parameters,
      origin: change.before.origin,
    });
  const message = `schedule ${name} has no recorded change ${number} with this definition`;
  return failWith("not_found", message, `nl schedule changes ${name}`);
}

/** The error for a name that no schedule has. Its former owner learns how to get it back. */
export function missingSchedule(view: ClusterView, caller: Caller, name: string): NlError {
  const [history] = historiesOf(view, caller, name).filter((one) => isOwner(caller, one));
  const error = unknownSchedule(name);
  if (!history || view.index(SCHEDULE_CHANGE).of(history.id).length === 0) return error;
  return { ...error, hint: `it was removed; to restore it: nl schedule undo ${name}` };
}

/** The schedules that have had this name, in the order in which the caller is likely to mean them. */
function historiesOf(view: ClusterView, caller: Caller, name: string): readonly RunHistory[] {
  const schedule = view.records(SCHEDULE).get(name);
  const present = schedule && historyOf(view, schedule);
  const removed = view.index(RUN_HISTORY).named(name);
  const own = removed.find((one) => isOwner(caller, one));
  if (present === undefined) return own === undefined ? removed : [own];
  return own === undefined || isOwner(caller, present) ? [present] : [present, own];
}

/** Neither the operator role nor `team` counts: an old definition may have a credential that was taken out. */
const mayRead = (caller: Caller, object: Owned): boolean =>
  mayUseByRole(caller, SchedulesService.putSchedule.path, object);

function denied(history: RunHistory): Result<never, NlError> {
  const owner = ownerName(history);
  const team = teamNameOf(owner);
  const message = `only ${owner} and administrators can read the changes of schedule ${history.schedule}`;
  const hint =
    team === null
      ? "nl whoami shows your user and role"
      : `a member first runs: nl team use ${team}`;
  return failWith("forbidden", message, hint);
}

function changeMessage(context: ApiContext, caller: Caller, change: ScheduleChange): ChangeMessage {
  const { number, at, by, kind, principal, before, changesPause } = change;
  return {
    number,
    at,
    by,
    kind,
    principal,
    before:
      before && mayRead(caller, change)
        ? { ...statelessMessage(before), pausedUntil: before.pausedUntil }
        : undefined,
    obstacle: obstacleTo(context, caller, change),
    changesPause,
  };
}

function obstacleTo(context: ApiContext, caller: Caller, change: ScheduleChange): string {
  const { view } = context.replica;
  const { before } = change;
  if (before === undefined) return "the schedule did not exist before it";
  const present = view.records(SCHEDULE).get(before.id);
  const owner = present ?? view.records(RUN_HISTORY).get(change.historyId) ?? before;
  const ownership = `the earlier definition belongs to ${ownerName(before)}`;
  if (owner.principal !== before.principal)
    return `${ownership}, and the schedule now belongs to ${ownerName(owner)}`;
  // An administrator's change of the other fields leaves a schedule with its owner.
  if (!isOwner(caller, before)) return present && hasSameJobs(before, present) ? "" : ownership;
  if (wouldGainNodeAccount(view, caller, before))
    return "the earlier definition was applied without the admin role, which its jobs require";
  const added = uploadsOf(before).difference(uploadsOf(present));
  return added.values().every((hash) => isStored(context, hash))
    ? ""
    : "the upload of the earlier definition has expired or was lost";
}

const uploadsOf = (schedule: Schedule | undefined): ReadonlySet<string> =>
  new Set(schedule?.jobs.flatMap(({ spec }) => blobsOf(spec)));

/** A new or restored archive is on the disk a moment before it has a record. */
const isStored = ({ replica: { view }, data }: ApiContext, hash: string): boolean =>
  archivesOf(view, hash).every(
    (id) => (view.records(BLOB).get(id)?.holders.length ?? 0) > 0 || data.bytes.sizeOf(id) !== null,
  );

/** A token with a lower role can store such jobs in an administrator's name (ADR-0030). */
function wouldGainNodeAccount(view: ClusterView, caller: Caller, before: Schedule): boolean {
  if (!isAdmin(caller)) return false;
  if (before.jobs.some(({ spec }) => markOf(spec) === "lesser" && SpecMessage.decode(spec).here))
    return true;
  const specs = before.jobs
    .filter(({ spec }) => isRestrictedSpec(spec))
    .map(({ spec }) => SpecMessage.encode(withoutRestriction(SpecMessage.decode(spec))).finish());
  const work = { subject: before.id, principal: before.principal, specs };
  return rejectStart(inNameOf(caller, before, false), view, work) !== null;
}
