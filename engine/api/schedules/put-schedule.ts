import {
  type ScheduleDefinition as DefinitionMessage,
  type PutScheduleRequest,
  type PutScheduleResponse,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { nextInstant } from "../../calendar/instants.ts";
import { notOneOf, type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import { rejectSchedule } from "../../documents/schedules/schedule-rules.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { withoutRestriction } from "../../model/restricted.ts";
import { NO_ALERT_RULES, OVERLAPS } from "../../model/schedule.ts";
import { definitionOf } from "../../records/definition.ts";
import { mayAccess } from "../../security/ownership.ts";
import { ownerRights } from "../../state/access/owner-rights.ts";
import { isRestrictedSpec } from "../../state/access/restricted-spec.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { bindFlow, type NamedSpec } from "../../state/flows/bind-flow.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { rejectSecrets } from "../../state/jobs/submit-jobs.ts";
import type { PutSchedule } from "../../state/schedules/put-schedule.ts";
import { SCHEDULE, type Schedule, type ScheduledJob } from "../../state/schedules/schedule.ts";
import { auditOnBehalf, inNameOf, isOwner, nameOf } from "../access/as-owner.ts";
import { needsLevel } from "../access/errors.ts";
import { isSameWork, restrictFor } from "../access/node-account.ts";
import { flowRejection } from "../flows/flow-rejection.ts";
import { admitSpec } from "../jobs/submit/admit-spec.ts";
import { rejectNotified } from "../jobs/submit/submit-job.ts";
import { actorOf, authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { rejectionError } from "../pipeline/errors.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { rejectOverLimit } from "../quotas/record-limits.ts";
import { mayUseAll } from "../secrets/secrets.ts";
import { alertRulesOf } from "./alerts.ts";
import { whenOf, withDefaults } from "./schedule-message.ts";

/**
 * Runs on the leader, which computes the first run time. An unchanged schedule creates no entry.
 */
export async function putSchedule(
  context: ApiContext,
  caller: Caller,
  { schedule, dryRun }: PutScheduleRequest,
): Promise<Result<PutScheduleResponse, NlError>> {
  const { view } = context.replica;
  const tooOld = needsLevel(view, "scheduling jobs");
  if (tooOld !== null) return err(tooOld);
  if (schedule === undefined)
    return err(nlError("invalid_argument", "the request contains no schedule"));
  const actor = actorOf(caller, SchedulesService.putSchedule.path);
  const known = view.records(SCHEDULE).get(schedule.name);
  if (known !== undefined && !mayAccess(actor, known)) {
    return err(rejectionError({ kind: "not-your-schedule", name: schedule.name }));
  }
  const ordered = orderOf(context, withDefaults(schedule), known);
  if (!ordered.ok) return ordered;
  const { order } = ordered.value;
  const owned = ownedAfter(view, caller, { known, jobs: order.jobs });
  if (!owned.ok) return owned;
  const { owner, jobs } = owned.value;
  const body = { ...ordered.value, order: { ...order, jobs }, mayUseAll: mayUseAll(owner) };
  // Also for a dry run, which proposes nothing.
  const rejection = rejectOverLimit(view, owner, body) ?? rejectTheirSecrets(view, owner, body);
  if (rejection !== null) return err(rejection);
  const principal = authorOf(owner.principal);
  const answer = { ...compared(known, body, principal), nextAt: body.nextAt ?? 0 };
  if (answer.change === "same" || dryRun) return ok({ index: view.appliedIndex, ...answer });
  const subject = `setting schedule ${body.name}`;
  const put = await proposeOne(context, owner, { body, subject });
  if (!put.ok) return put;
  auditOnBehalf(context, caller, { owner: { principal }, what: `change schedule ${body.name}` });
  return ok({ index: put.value.index, ...answer });
}

/** Returns the rejection that apply would produce. */
function rejectTheirSecrets(view: ClusterView, owner: Caller, body: PutSchedule): NlError | null {
  const secrets = body.order.jobs.flatMap((job) => job.secrets);
  const author = { state: view, principal: authorOf(owner.principal) };
  const known = view.records(SCHEDULE).get(body.name);
  if (compared(known, body, author.principal).change === "same") return null;
  const rejection = rejectSecrets(author, { secrets }, body.mayUseAll);
  return rejection === null ? null : rejectionError(rejection);
}

/**
 * A schedule keeps its owner and its rights when an administrator changes its times. Changing its
 * jobs would run one user's commands with another user's rights.
 */
function ownedAfter(
  view: ClusterView,
  caller: Caller,
  { known, jobs }: { readonly known: Schedule | undefined; readonly jobs: readonly ScheduledJob[] },
): Result<{ readonly owner: Caller; readonly jobs: readonly ScheduledJob[] }, NlError> {
  const marked = jobs.map((job) => ({ ...job, spec: restrictFor(caller, job.spec) }));
  const own = ok({ owner: caller, jobs: marked });
  if (known === undefined || isOwner(caller, known)) return own;
  const isSame = ({ name, spec }: ScheduledJob): boolean =>
    known.jobs.some((job) => job.name === name && isSameWork(job.spec, spec));
  if (jobs.length === known.jobs.length && jobs.every(isSame)) {
    return ok({ owner: inNameOf(caller, known, known.mayUseAll), jobs: known.jobs });
  }
  // A change by one administrator to another administrator's schedule grants no new rights.
  if (known.mayUseAll && ownerRights(view, known.principal).mayBeAdmin) return own;
  const message = `schedule ${known.id} belongs to ${nameOf(known)}: only its owner can change its jobs`;
  const hint = `to replace it with your own, remove it first: nl schedule rm ${known.id}`;
  return err(nlError("forbidden", message, hint));
}

function compared(
  known: Schedule | undefined,
  body: PutSchedule,
  author: string,
): Pick<PutScheduleResponse, "change" | "fields"> {
  if (known === undefined) return { change: "created", fields: [] };
  const fields = [...differences(known, body)];
  const hasMark = (jobs: readonly ScheduledJob[]) =>
    jobs.some(({ spec }) => isRestrictedSpec(spec));
  // Its owner lifts the restriction by setting it again with the admin role.
  const isLifted = known.principal === author && hasMark(known.jobs) && !hasMark(body.order.jobs);
  if (fields.length === 0 && isLifted) fields.push("role");
  return { change: fields.length > 0 ? "changed" : "same", fields };
}

/** The run times continue unchanged unless the timing itself has changed. */
function orderOf(
  context: ApiContext,
  message: DefinitionMessage,
  known: Schedule | undefined,
): Result<Omit<PutSchedule, "mayUseAll">, NlError> {
  const { name, timezone, catchUpMax = 0, jitterMillis, paused = null } = message;
  const overlap = OVERLAPS.find((word) => word === message.overlap);
  if (overlap === undefined) return err(invalid(notOneOf("overlap", OVERLAPS, message.overlap)));
  const when = whenOf(message);
  const alert = alertRulesOf(context.replica.view, message);
  if (!alert.ok) return alert;
  const jobs = jobsOf(context, message);
  if (!jobs.ok) return jobs;
  const rules = { name, when, timezone, overlap, catchUpMax, jitterMillis, paused };
  const fault = rejectSchedule({ ...rules, jobs: jobs.value });
  if (fault !== null) return err(invalid(fault));
  const now = context.replica.time();
  const isSame = known !== undefined && isSameTime(known, { when, timezone });
  const startsAt = isSame ? known.startsAt : now;
  const nextAt = isSame ? known.nextAt : nextInstant({ when, timezone, startsAt }, now);
  if (nextAt === null && !isSame) return err(invalid(specError("at", "is in the past")));
  const order = { when, timezone, startsAt, overlap, catchUpMax, jitterMillis, jobs: jobs.value };
  return ok({ kind: "put-schedule", name, order, paused, nextAt, alert: alert.value });
}

function jobsOf(
  { replica, notifications }: ApiContext,
  { name: flowId, jobs }: DefinitionMessage,
): Result<readonly ScheduledJob[], NlError> {
  const admitted: ScheduledJob[] = [];
  const specs: NamedSpec[] = [];
  for (const { name, spec } of jobs) {
    const bytes = spec === undefined ? new Uint8Array() : SpecMessage.encode(spec).finish();
    const one = admitSpec(bytes, replica.view.featureLevel);
    if (!one.ok) return err({ ...one.error, message: `job ${name}: ${one.error.message}` });
    const { canonical, secrets, notified } = one.value;
    const rejection = rejectNotified(notified, notifications);
    if (rejection !== null) return err(rejection);
    const decoded = decodeSpec(canonical);
    if (!decoded.ok) return err(nlError("invalid_spec", decoded.error));
    admitted.push({ name, spec: canonical, secrets });
    specs.push({ name, spec: decoded.value });
  }
  const bound = bindFlow({ flowId, name: flowId, jobs: specs });
  return bound.ok ? ok(admitted) : err(flowRejection(bound.error));
}

const invalid = ({ field, message, suggestion }: SpecError): NlError =>
  nlError("invalid_spec", `${field === "" ? "" : `${field}: `}${message}`, suggestion);

type Times = Pick<Schedule, "when" | "timezone">;

const isSameTime = (one: Times, other: Times): boolean =>
  one.timezone === other.timezone && textOf(one.when) === textOf(other.when);

const textOf = (when: Schedule["when"]): string => Object.values(when).join(" ");

/** The names of the fields that differ, as they are written in a schedule file. */
function differences(
  known: Schedule,
  { order, paused, alert = NO_ALERT_RULES }: Omit<PutSchedule, "mayUseAll">,
): readonly string[] {
  const isOther: Readonly<Record<string, boolean>> = {
    [order.when.kind]: textOf(known.when) !== textOf(order.when),
    timezone: known.timezone !== order.timezone,
    overlap: known.overlap !== order.overlap,
    catch_up: known.catchUpMax !== order.catchUpMax,
    jitter: known.jitterMillis !== order.jitterMillis,
    "alert.no_success_for": known.noSuccessForMillis !== alert.noSuccessForMillis,
    "alert.running_for": known.runningForMillis !== alert.runningForMillis,
    paused: paused !== null && known.paused !== paused,
  };
  const names = new Set([...known.jobs, ...order.jobs].map(({ name }) => name));
  const specOf = (jobs: readonly ScheduledJob[], name: string): Uint8Array | undefined =>
    jobs.find((job) => job.name === name)?.spec;
  return [
    ...Object.keys(isOther).filter((field) => isOther[field]),
    ...[...names].flatMap((name) =>
      jobDifferences(specOf(known.jobs, name), specOf(order.jobs, name)).map((field) =>
        ["jobs", name, ...field].join("."),
      ),
    ),
  ];
}

/** A difference without a field name applies to the whole job. */
function jobDifferences(
  known: Uint8Array | undefined,
  wanted: Uint8Array | undefined,
): readonly (readonly string[])[] {
  if (known === undefined || wanted === undefined) return [[]];
  if (isSameWork(known, wanted)) return [];
  const [before, after] = [known, wanted].map((spec) =>
    definitionOf(withoutRestriction(SpecMessage.decode(spec))),
  );
  const fields = new Set([...Object.keys(before ?? {}), ...Object.keys(after ?? {})]);
  const isOther = (field: string): boolean =>
    JSON.stringify(before?.[field]) !== JSON.stringify(after?.[field]);
  const others = [...fields].filter(isOther).map((field) => [field]);
  return others.length > 0 ? others : [[]];
}
