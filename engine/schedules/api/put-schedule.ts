import {
  type ScheduleDefinition as DefinitionMessage,
  type PutScheduleRequest,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { inNameOf, isOwner, ownerName } from "../../api/access/as-owner.ts";
import { needsLevel, rejectProject } from "../../api/access/errors.ts";
import {
  markFor,
  mayStartAll,
  rejectLesserWork,
  rejectStart,
} from "../../api/access/node-account.ts";
import { defaultsFor } from "../../api/defaults/fill-defaults.ts";
import { badSpec } from "../../api/http/input.ts";
import { ENTRY_SPEC_BYTES_MAX } from "../../api/jobs/submit/submit-job.ts";
import { rejectSecretUrls } from "../../api/notifications/admit-target.ts";
import type { Handler } from "../../api/operations/handler.ts";
import { actorOf, auditedAs, authorOf, type Caller, sharedFor } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { proposeOne } from "../../api/pipeline/propose.ts";
import { rejectOverLimit } from "../../api/quotas/record-limits.ts";
import { mayUseAll } from "../../api/secrets/secrets.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { DEFAULT_CLIENT_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import { mayAccess } from "../../security/ownership.ts";
import { isSameWork } from "../../state/access/is-same-work.ts";
import { ownerRights } from "../../state/access/owner-rights.ts";
import { markSpec } from "../../state/access/restricted-spec.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { type DefaultValues, NO_DEFAULTS } from "../../state/defaults/job-defaults.ts";
import type { NamedSpec } from "../../state/flows/bind-flow.ts";
import { rejectSecrets } from "../../state/jobs/submit-jobs.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { nextInstant } from "../calendar/instants.ts";
import { storedAccept } from "../documents/empty-sandbox.ts";
import { rejectOptions } from "../documents/option-syntax.ts";
import { rejectSchedule } from "../documents/schedule-rules.ts";
import { parseTriggers } from "../documents/trigger-fields.ts";
import type { ScheduleOptions } from "../model/schedule-fields.ts";
import { whenFromWire } from "../model/schedule-message.ts";
import {
  changedOptions,
  groupOptions,
  pickOptions,
  preservedOptions,
} from "../model/schedule-options.ts";
import { pickTriggers } from "../model/triggers.ts";
import { failureReceivers } from "../state/alerts/named-receivers.ts";
import { allHeirs, rejectNeeds } from "../state/needs-graph.ts";
import type { PutSchedule } from "../state/put-schedule.ts";
import { SCHEDULE, type Schedule, type ScheduledJob } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";
import { admitJobs } from "./admit-jobs.ts";
import { compareSchedule } from "./compare-schedule.ts";
import { editEffects } from "./edits/edit-effects.ts";
import { preserveJobFields } from "./preserve-job-fields.ts";
import { recordedJobs } from "./recorded-changes.ts";
import { rejectChecks } from "./reject-checks.ts";
import { rejectKeep } from "./reject-keep.ts";
import { previewMessage, withDefaults } from "./schedule-message.ts";
import { changedOrigin, rejectOrigin, storeOrigin } from "./schedule-origin.ts";
import { renderJobs } from "./schedule-parameters.ts";
import { timesAfter } from "./times-after.ts";

type Compared = { readonly body: PutSchedule; readonly change: string };

/**
 * Runs on the leader, which computes the first run time. An unchanged schedule is not edited.
 */
export const putSchedule: Handler<"putSchedule"> = async (context, caller, request) => {
  const { schedule, dryRun, takeOver, planned: others, together } = request;
  const { clientLevel = DEFAULT_CLIENT_LEVEL } = request;
  const { view } = context.replica;
  if (schedule === undefined)
    return failWith("invalid_argument", "the request contains no schedule");
  const rendered = await definitionToStore(context, caller, { ...request, schedule });
  if (!rendered.ok) return rendered;
  const targets = rendered.value.message.jobs.flatMap(({ spec }) => spec?.notify ?? []);
  const undeliverable = await rejectSecretUrls(context, caller, targets);
  const known = view.records(SCHEDULE).get(schedule.name);
  const companions = companionsOf(view, schedule.name, together?.names);
  const undoesRemoval = request.restores !== undefined && known === undefined;
  const wanted = { ...rendered.value, known, takeOver, companions, clientLevel, undoesRemoval };
  const planned = commandFor(context, caller, wanted);
  if (!planned.ok) return planned;
  const { owner, body, specs } = planned.value;
  const earlier = new Set(dryRun ? others?.names : []);
  const principal = authorOf(owner.principal);
  const { change, fields } = compareSchedule(view, body, principal);
  const isSame = change === "same";
  // Also for a dry run, which proposes nothing.
  const rejection =
    rejectProject(body.project) ??
    rejectOrigin(body.origin) ??
    rejectWithoutProject(caller, body, known) ??
    rejectSize(body) ??
    (isSame ? null : rejectKeep(view, body, context.memory.proposedSchedules)) ??
    rejectOverLimit(view, owner, body) ??
    rejectAccess(view, owner, { body, change }) ??
    undeliverable ??
    rejectTriggers(view, owner, { body, earlier });
  if (rejection !== null) return err(rejection);
  const failed =
    rejectTiming(view, caller, { body, known, principal, fields }) ??
    rejectChecks(view, body, { request, fields, specs });
  if (failed !== null) return err(failed);
  const { dropped, effects } = editEffects(view, {
    body: asStored(body, change, known),
    isSame,
    principal,
    now: context.replica.clockTime(),
    planned: earlier,
    specs,
  });
  const answer = {
    change,
    fields,
    effects: [...effects],
    previousOwner: previousOwnerOf(known, principal, isSame),
    nextAt: firstTime(context, body),
  };
  const index = view.appliedIndex;
  if (dryRun)
    return ok({ index, ...answer, ...previewOf(view, caller, { body, principal, known, change }) });
  const put = await store(context, owner, { body: { ...body, dropped }, change });
  return put.ok ? ok({ index: put.value.index, ...answer }) : put;
};

function previewOf(
  view: ClusterView,
  caller: Caller,
  { body, principal, known, change }: Omit<Change, "fields"> & { readonly change: string },
) {
  if (change === "same") return {};
  const wanted = { principal, jobs: body.order.jobs };
  const names = isOwner(caller, wanted) ? failureReceivers(view, wanted) : null;
  const receivers = names && { failureReceivers: { names: [...names] } };
  return { preview: { ...previewMessage(body, principal, known), ...receivers } };
}

/** Nothing may be awaited between `rejectKeep` and this, or two requests could claim the same memory. */
function store(
  context: ApiContext,
  owner: Caller,
  { body, change }: Compared,
): ReturnType<typeof storeOrigin> {
  if (change === "same") return storeOrigin(context, owner, body);
  const { proposedSchedules } = context.memory;
  proposedSchedules.add(body);
  const subject = `setting schedule ${body.name}`;
  return proposeOne(context, owner, { body, subject }).finally(() =>
    proposedSchedules.delete(body),
  );
}

/** Its edits and undos send back a stored definition, without the parts that it could not read. */
const clientTooOld = (level: number): NlError =>
  nlError(
    "refused",
    `this client knows feature level ${level}, but changing a schedule needs level ${OLDEST_LEVEL}`,
    "upgrade nl on this machine to 1.6.0 or later",
  );

/** Without a change, the stored jobs keep their marks, whichever this caller would give them. */
const asStored = (body: PutSchedule, change: string, known?: Schedule): PutSchedule =>
  known && change === "same" ? { ...body, order: { ...body.order, jobs: known.jobs } } : body;

/** Otherwise one member's `--prune` would remove what another applied from other files. */
function rejectWithoutProject(
  { person }: Caller,
  body: PutSchedule,
  known?: Schedule,
): NlError | null {
  if (person === undefined || (body.project ?? known?.project) !== undefined) return null;
  const hint = 'use nl apply with a file that has "project: NAME": nl help git';
  return nlError("invalid_spec", "a team's schedule must belong to a project", hint);
}

const companionsOf = (view: ClusterView, own: string, names: readonly string[] = []): Schedule[] =>
  names.filter((name) => name !== own).flatMap((name) => view.records(SCHEDULE).get(name) ?? []);

/** Apply finds the times of a schedule that inherits them, so its command has none. */
export function firstTime({ replica }: ApiContext, { order, nextAt }: PutSchedule): number {
  const first = replica.view.records(SCHEDULE).get(order.needs?.[0] ?? "");
  if (order.when.kind !== "none" || first === undefined) return nextAt ?? 0;
  return nextInstant({ ...first, except: order.except }, replica.clockTime()) ?? 0;
}

function rejectTriggers(
  view: ClusterView,
  owner: Caller,
  { body, earlier }: { readonly body: PutSchedule; readonly earlier: ReadonlySet<string> },
): NlError | null {
  const { name: id, order } = body;
  const reader =
    order.webhook &&
    scheduledSpecs(order.jobs).find(({ spec }) => spec.stdin !== "" || spec.interactive);
  if (reader) {
    const message = `job ${reader.name} cannot have its own input: it receives the body of the webhook`;
    return nlError("invalid_spec", message, "use files instead of stdin");
  }
  const wanted = { ...order, id, principal: authorOf(owner.principal), mayUseAll: body.mayUseAll };
  const rejection = rejectNeeds(view, wanted, earlier);
  return rejection === null ? null : rejectionError(rejection);
}

/** `principal` owns the schedule after the change. */
type Change = Pick<Wanted, "known"> & {
  readonly body: PutSchedule;
  readonly principal: string;
  readonly fields: readonly string[];
};

/** The fields that decide the times of the schedules that inherit them. */
const INHERITED_FIELDS: ReadonlySet<string> = new Set([
  "cron",
  "every",
  "at",
  "timezone",
  "needs",
  "times",
]);

/** Changing when a schedule runs, without defining its jobs, starts it as surely as running it does. */
function rejectTiming(view: ClusterView, caller: Caller, change: Change): NlError | null {
  const { body, known, principal, fields } = change;
  if (mayStartAll(caller, principal)) return null;
  const isTiming = (field: string): boolean =>
    !["paused", "description", "project", "accept"].includes(field) && !field.startsWith("alert.");
  const isForeign = known?.principal === principal && !isOwner(caller, known);
  const isInherited = known === undefined || fields.some((field) => INHERITED_FIELDS.has(field));
  const after = { id: body.name, team: body.order.team, mayUseAll: body.mayUseAll, principal };
  const retimed = [
    ...(isForeign && fields.some(isTiming) ? [known] : []),
    // A colleague has agreed to follow these times.
    ...(isInherited ? allHeirs(view, after).filter((one) => one.principal === principal) : []),
  ];
  for (const { id, jobs } of retimed) {
    const heir = id === body.name ? "" : `, which takes its times from ${body.name},`;
    const specs = jobs.map(({ spec }) => spec);
    const subject = `schedule ${id}${heir}`;
    const rejection = rejectStart(caller, view, { subject, principal, specs });
    if (rejection !== null) return rejection;
  }
  return null;
}

const previousOwnerOf = (known: Schedule | undefined, owner: string, isSame: boolean): string =>
  isSame || known === undefined || known.principal === owner ? "" : known.principal;

type Wanted = {
  readonly message: DefinitionMessage;
  readonly parameters: string;
  readonly defaults: DefaultValues;
  readonly origin?: string | undefined;
  readonly known: Schedule | undefined;
  readonly takeOver: boolean;
  /** The jobs are those of a removed schedule, which returns even with removed fields (ADR-0172). */
  readonly undoesRemoval: boolean;
  readonly clientLevel: number;
  /** The stored schedules that are applied together with this one. */
  readonly companions: readonly Schedule[];
};

type Decoded = { readonly specs: readonly NamedSpec[] };

/** The log command, and the user in whose name it is proposed. */
function commandFor(
  context: ApiContext,
  caller: Caller,
  wanted: Wanted,
): Result<Decoded & { readonly owner: Caller; readonly body: PutSchedule }, NlError> {
  const { message, parameters, known, takeOver, clientLevel } = wanted;
  const { view } = context.replica;
  const isTakeOver = takeOver && known !== undefined && !isOwner(caller, known);
  const denied = known === undefined ? null : rejectChange(caller, { known, isTakeOver });
  if (denied !== null) return err(denied);
  const preserved = preservedOptions(known ?? {}, message, clientLevel);
  const whole = preserveJobFields({ ...message, ...preserved }, known, clientLevel);
  if (!whole.ok) return whole;
  const ordered = orderOf(context, whole.value, wanted);
  if (!ordered.ok) return ordered;
  const { specs, ...command } = ordered.value;
  const { order } = command;
  const { source, project } = message;
  const kept = isTakeOver ? undefined : known;
  const owned = ownedAfter(view, caller, { known: kept, jobs: order.jobs, source });
  if (!owned.ok) return owned;
  const { owner, jobs } = owned.value;
  if (kept !== undefined && !isOwner(caller, kept) && order.team !== kept.team) {
    const text = `schedule ${kept.id} belongs to ${ownerName(kept)}: only its owner can change its team`;
    return failWith("forbidden", text, TAKE_OVER_HINT);
  }
  // A team that was preserved for the client was chosen by the previous owner.
  const team = known === undefined || isOwner(owner, known) ? order.team : message.team;
  const body: PutSchedule = {
    ...command,
    order: { ...order, jobs, team },
    mayUseAll: mayUseAll(owner),
    parameters,
    source,
    takeOver: isTakeOver,
    project,
    ...changedOrigin(view, caller, { ...wanted, principal: authorOf(owner.principal) }),
  };
  return ok({ owner, body, specs });
}

/** An undo takes its jobs from the record, because those have the job defaults of their time. */
async function definitionToStore(
  context: ApiContext,
  caller: Caller,
  {
    schedule,
    restores,
    origin,
    clientLevel = OLDEST_LEVEL,
  }: PutScheduleRequest & { readonly schedule: DefinitionMessage },
): Promise<Result<Pick<Wanted, "message" | "parameters" | "defaults" | "origin">, NlError>> {
  if (clientLevel < OLDEST_LEVEL) return err(clientTooOld(clientLevel));
  const { view } = context.replica;
  const message = withDefaults(schedule, view);
  if (restores === undefined) {
    const rendered = await withRenderedJobs(message);
    if (!rendered.ok) return rendered;
    const { jobs } = rendered.value.message;
    const whole = { ...message, jobs, accept: storedAccept(jobs, message.accept) };
    return ok({ ...rendered.value, message: whole, defaults: defaultsFor(view), origin });
  }
  const recorded = recordedJobs(context, caller, { ...schedule, number: restores });
  if (!recorded.ok) return recorded;
  const { jobs, ...others } = recorded.value;
  return ok({ message: { ...message, jobs }, ...others, defaults: NO_DEFAULTS });
}

/** The source is the only definition of the jobs, so a run with values cannot differ from it. */
async function withRenderedJobs(
  message: DefinitionMessage,
): Promise<Result<{ readonly message: DefinitionMessage; readonly parameters: string }, NlError>> {
  if (message.source === "") return ok({ message, parameters: "" });
  const rendered = await renderJobs(message, {});
  if (!rendered.ok) return rendered;
  const { jobs, parameters } = rendered.value;
  return ok({ message: { ...message, jobs }, parameters });
}

/** A caller that may remove a schedule may take it over: both leave it without its owner's rights. */
function rejectChange(
  caller: Caller,
  { known, isTakeOver }: { readonly known: Schedule; readonly isTakeOver: boolean },
): NlError | null {
  const mayTakeOver =
    mayAccess(actorOf(caller, SchedulesService.removeSchedule.path), known) ||
    // A member hands a personal schedule to the team.
    mayAccess({ principal: auditedAs(caller).by }, known);
  if (isTakeOver && mayTakeOver) {
    return null;
  }
  if (mayAccess(actorOf(caller, SchedulesService.putSchedule.path), known)) return null;
  const error = rejectionError({ kind: "not-your-schedule", name: known.id });
  if (sharedFor(caller, SchedulesService.setScheduleTimes.path, known) !== undefined) {
    const message = `schedule ${known.id} belongs to ${ownerName(known)}, and its team can change only its times`;
    return nlError(error.code, message, `to change them: nl schedule edit ${known.id}`);
  }
  const hint = mayTakeOver ? TAKE_OVER_HINT : `with the operator role, ${TAKE_OVER_HINT}`;
  return nlError(
    error.code,
    error.message,
    `choose another name, because all users share them; ${hint}`,
  );
}

const TAKE_OVER_HINT = "to replace it and become its owner: nl apply --take-over";

/** Rendered jobs can be much larger than the request, because every step has the defaults. */
function rejectSize({ name, order, source = "", parameters = "" }: PutSchedule): NlError | null {
  if (source === "") return null;
  const specBytes = order.jobs.reduce((sum, { spec }) => sum + spec.length, 0);
  const bytes = specBytes + Buffer.byteLength(source) + Buffer.byteLength(parameters);
  if (bytes <= ENTRY_SPEC_BYTES_MAX) return null;
  const message = `schedule ${name} is too large: ${bytes} bytes (limit: ${ENTRY_SPEC_BYTES_MAX})`;
  return nlError("too_large", message, "move large scripts to an upload");
}

/** An unchanged schedule keeps the rights that it was stored with, so only a change is checked. */
function rejectAccess(
  view: ClusterView,
  owner: Caller,
  { body, change }: Compared,
): NlError | null {
  if (change === "same") return null;
  const { jobs, webhook } = body.order;
  const secrets = [...jobs.flatMap((job) => job.secrets), ...(webhook ? [webhook.secret] : [])];
  const author = { state: view, principal: authorOf(owner.principal) };
  const rejection = rejectSecrets(author, { secrets }, body.mayUseAll);
  return rejection === null ? rejectLesserWork(owner, view, jobs) : rejectionError(rejection);
}

/**
 * A schedule keeps its owner and its rights when an administrator changes its times. Changing its
 * jobs would run one user's commands with another user's rights.
 */
function ownedAfter(
  view: ClusterView,
  caller: Caller,
  {
    known,
    jobs,
    source,
  }: Pick<Schedule, "jobs" | "source"> & { readonly known: Schedule | undefined },
): Result<{ readonly owner: Caller; readonly jobs: readonly ScheduledJob[] }, NlError> {
  const mark = markFor(caller, view);
  const marked = jobs.map((job) => ({ ...job, spec: markSpec(job.spec, mark) }));
  const own = ok({ owner: caller, jobs: marked });
  if (known === undefined || isOwner(caller, known)) return own;
  const isSame = ({ name, spec }: ScheduledJob): boolean =>
    known.jobs.some((job) => job.name === name && isSameWork(job.spec, spec));
  if (source === known.source && jobs.length === known.jobs.length && jobs.every(isSame)) {
    return ok({ owner: inNameOf(caller, known, known.mayUseAll), jobs: known.jobs });
  }
  // A change by one administrator to another administrator's schedule grants no new rights.
  if (known.mayUseAll && ownerRights(view, known.principal).mayBeAdmin) return own;
  const message = `schedule ${known.id} belongs to ${ownerName(known)}: only its owner can change its jobs`;
  return failWith("forbidden", message, TAKE_OVER_HINT);
}

function orderOf(
  context: ApiContext,
  message: DefinitionMessage,
  stored: Pick<Wanted, "known" | "companions" | "defaults" | "undoesRemoval">,
): Result<Decoded & Omit<PutSchedule, "mayUseAll">, NlError> {
  const { name, timezone, paused = null } = message;
  const when = whenFromWire(message);
  const options = admitOptions(context.replica.view, message);
  if (!options.ok) return options;
  const { run, ...grouped } = groupOptions(options.value);
  const admitted = admitJobs(context, message, stored);
  if (!admitted.ok) return admitted;
  const { jobs, specs } = admitted.value;
  const triggers = parseTriggers(pickTriggers(message.triggers));
  if (!triggers.ok) return err(badSpec(triggers.error));
  const rules = { ...triggers.value, ...run, name, when, timezone, paused };
  const error = rejectSchedule({ ...rules, jobs: specs });
  if (error !== null) return err(badSpec(error));
  const times = timesAfter(
    stored,
    { ...triggers.value, when, timezone },
    context.replica.clockTime(),
  );
  if (!times.ok) return times;
  const { nextAt, nextWall, ...calendar } = times.value;
  const order = { ...calendar, ...run, jobs };
  return ok({
    kind: "put-schedule",
    name,
    order,
    paused,
    nextAt,
    nextWall,
    timeAheadMillis: context.replica.timeAheadMillis(),
    ...grouped,
    specs,
  });
}

function admitOptions(
  view: ClusterView,
  message: DefinitionMessage,
): Result<ScheduleOptions, NlError> {
  const options = pickOptions(message);
  const given = changedOptions(options, {});
  if (given.length === 0) return ok(options);
  for (const option of given) {
    const tooOld = needsLevel(view, option.path, option);
    if (tooOld !== null) return err(tooOld);
  }
  const error = rejectOptions(options);
  return error === null ? ok(options) : err(badSpec(error));
}
