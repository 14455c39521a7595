import { assert } from "../../lib/assert.ts";
import { ACCESS_LEVEL, PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { Overlap } from "../../model/schedule.ts";
import { mayAccess } from "../../security/ownership.ts";
import { rejectFlowIds } from "../access/id-owners.ts";
import { ownerRights } from "../access/owner-rights.ts";
import { noteFiring } from "../alerts/watch-schedule.ts";
import type { Applying } from "../applying.ts";
import { elementId } from "../arrays/element-id.ts";
import type { Outcome, Rejection } from "../command.ts";
import { bindFlow, type NamedSpec } from "../flows/bind-flow.ts";
import { submitFlow } from "../flows/submit-flow.ts";
import { applyCancelJob } from "../jobs/cancel-job.ts";
import { decodeSpec } from "../jobs/spec-codec.ts";
import { submitJob } from "../jobs/submit-jobs.ts";
import { type LogCommand, summarize } from "../log-command.ts";
import { parseEnum } from "../parse-enum.ts";
import { activeJobs, isLive } from "./overlap.ts";
import { scheduledToWire } from "./put-schedule.ts";
import { runsAt } from "./runs.ts";
import { type Firing, SCHEDULE, type Schedule, type ScheduledJob } from "./schedule.ts";
import type { RunLink } from "./schedule-link.ts";
import { keepUnstartedRuns } from "./unstarted-run.ts";

/** Decides one scheduled time. The leader chose the job ids and the next time. */
export type FireSchedule = {
  readonly kind: "fire-schedule";
  readonly name: string;
  readonly revision: Index;
  /** The time is due, it was queued behind earlier jobs, or a user requested the run. */
  readonly cause: (typeof CAUSES)[number];
  readonly instant: UnixMillis;
  readonly nextAt: UnixMillis | null;
  /** The first scheduled time that was missed and will not be caught up. */
  readonly missedAt: UnixMillis | null;
  /** How many times were missed from `missedAt` on, if more than one. */
  readonly missedCount?: number | undefined;
  /** One for each job of the schedule. Empty if this time is missed too. */
  readonly jobIds: readonly JobId[];
  /** The id that `firingIds` derives the job ids from. With several jobs, the id of their flow. */
  readonly flowId: string;
  /** Whether the caller may run the schedules of other users. */
  readonly mayChangeAny: boolean;
  /** Replaces the schedule's jobs in a run that has its own parameter values. */
  readonly jobs?: readonly ScheduledJob[];
};

const CAUSES = ["due", "waiting", "asked"] as const;

export const FIRE_SCHEDULE: LogCommand<FireSchedule, "fireSchedule"> = {
  kind: "fire-schedule",
  wireCase: "fireSchedule",
  level: 3,
  encode: (body) => ({
    ...body,
    nextAt: body.nextAt ?? undefined,
    missedAt: body.missedAt ?? undefined,
    jobIds: [...body.jobIds],
    jobs: (body.jobs ?? []).map(scheduledToWire),
  }),
  decode: ({ jobs, ...message }) => ({
    kind: "fire-schedule",
    ...message,
    ...(jobs.length > 0 && { jobs }),
    cause: parseEnum(CAUSES, message.cause),
    revision: message.revision as Index,
    instant: message.instant as UnixMillis,
    nextAt: (message.nextAt ?? null) as UnixMillis | null,
    missedAt: (message.missedAt ?? null) as UnixMillis | null,
    jobIds: message.jobIds as JobId[],
  }),
  describe: ({ name, jobIds }) => `fire schedule ${name}: ${summarize(jobIds, String) || "missed"}`,
  apply: applyFireSchedule,
};

const HISTORY_MAX = 20;
export const WAITING_MAX = 100;
/** Limit on tracked jobs of a schedule that allows overlap. The oldest are no longer tracked. */
const RUNNING_MAX = 100;

/**
 * Decides each scheduled time once, even if it is proposed twice. Overlap is checked here, where
 * every node gets the same result.
 */
function applyFireSchedule(applying: Applying, command: FireSchedule): Outcome {
  const { name, jobIds } = command;
  const known = applying.state.records(SCHEDULE).get(name);
  if (known === undefined) return rejected({ kind: "unknown-schedule", name });
  if (command.cause === "asked") {
    const { state } = applying;
    const taken =
      state.featureLevel >= ACCESS_LEVEL ? rejectFlowIds(state, known.principal, command) : null;
    if (taken !== null) return rejected(taken);
    if (isSubmitted(applying, jobIds)) return applying.done(true);
  }
  const { regular, backfill } = activeJobs(applying.state, known);
  const request = { command, running: [...regular, ...backfill] };
  const rejection = reject(applying, known, request);
  if (rejection !== null) return rejected(rejection);
  const schedule = { ...advance(known, command), running: regular };
  const decided = jobIds.length === 0 ? schedule : decide(applying, schedule, request);
  applying.put(SCHEDULE, decided);
  keepUnstartedRuns(applying, known, decided);
  noteFiring(applying, known, command);
  return applying.done();
}

const rejected = (rejection: Rejection): Outcome => ({ kind: "refused", rejection });

/** Detects a retry of a manual run. */
const isSubmitted = ({ state }: Applying, [first]: readonly JobId[]): boolean =>
  first !== undefined && (state.jobs.has(first) || state.expired(first) !== undefined);

/** `running` includes the jobs of a backfill, which `Schedule.running` does not. */
type FireRequest = { readonly command: FireSchedule; readonly running: readonly JobId[] };

function reject(applying: Applying, schedule: Schedule, request: FireRequest): Rejection | null {
  const { name, cause, revision, instant } = request.command;
  if (revision === schedule.revision) {
    if (cause === "asked") return rejectRun(applying, schedule, request);
    const isNext =
      cause === "due"
        ? instant > schedule.lastAt
        : instant === schedule.waiting[0] && request.running.length === 0;
    if (isNext && !schedule.paused) return null;
  }
  return { kind: "firing-outdated", name };
}

function rejectRun(
  { principal }: Applying,
  schedule: Schedule,
  { command, running: [jobId] }: FireRequest,
): Rejection | null {
  const { name } = command;
  const actor = { principal, anyOwner: command.mayChangeAny };
  if (!mayAccess(actor, schedule)) return { kind: "not-your-schedule", name };
  // The queue holds only times, so a run with its own parameter values must start at once.
  const mayWait = command.jobs === undefined;
  if (!mayWait && jobId === undefined && schedule.waiting.length > 0) {
    return { kind: "firing-outdated", name };
  }
  // A queued run would never start while the schedule is paused.
  const mayReplace = schedule.overlap === "replace" && !schedule.paused && mayWait;
  const mayBegin = jobId === undefined || schedule.overlap === "allow" || mayReplace;
  return mayBegin ? null : { kind: "schedule-still-runs", name, jobId };
}

/** Advances the schedule, so that this time cannot fire again. */
function advance(schedule: Schedule, command: FireSchedule): Schedule {
  const { cause, instant, nextAt, missedAt } = command;
  if (cause === "waiting") return { ...schedule, waiting: schedule.waiting.slice(1) };
  if (cause === "asked") return schedule;
  const next = { ...schedule, lastAt: instant, nextAt };
  // A leader that had not yet applied the last firing reports that time as missed.
  if (missedAt === null || missedAt <= schedule.lastAt) return next;
  return recorded(next, { instant: missedAt, outcome: "missed", jobIds: [], detail: "" });
}

/** Applies the overlap policy: starts the jobs, or records why they did not start. */
function decide(applying: Applying, schedule: Schedule, request: FireRequest): Schedule {
  const { command, running } = request;
  const { waiting } = schedule;
  const { instant } = command;
  const backfilled = backfilledFiring(applying, schedule, command);
  if (backfilled !== null) return recorded(schedule, backfilled);
  const overlap = overlapFor(applying, schedule, request);
  const isBehindOthers = overlap === "queue" && command.cause !== "waiting" && waiting.length > 0;
  if (overlap === "allow" || (running.length === 0 && !isBehindOthers)) {
    return start(applying, schedule, command);
  }
  const skipped = { instant, outcome: "skipped", jobIds: [], detail: running[0] ?? "" } as const;
  if (overlap === "replace") return replace(applying, schedule, request);
  if (overlap === "skip" || waiting.length >= WAITING_MAX) return recorded(schedule, skipped);
  const queued = { ...schedule, waiting: [...waiting, instant] };
  return recorded(queued, { ...skipped, outcome: "waiting" });
}

/** A backfill can run a time before the schedule catches up with it. */
function backfilledFiring(
  { state }: Applying,
  schedule: Schedule,
  { cause, instant }: FireSchedule,
): Firing | null {
  const run = cause === "asked" ? undefined : runsAt(state, schedule, instant).at(-1);
  if (run?.state !== "running" && run?.state !== "completed") return null;
  return { instant, outcome: "started", jobIds: run.jobs.map(({ id }) => id), detail: "" };
}

/** `skip` and `replace` are about a run that is still busy when the next one becomes due. */
function overlapFor({ state }: Applying, schedule: Schedule, request: FireRequest): Overlap {
  const { overlap, running, waiting, catchUpMax } = schedule;
  if (overlap === "allow" || state.featureLevel < PIPELINES_LEVEL) return overlap;
  const isBehindBackfill = running.length === 0 && request.running.length > 0;
  if (isBehindBackfill && waiting.length === 0) return "queue";
  const submittedAt = running[0] === undefined ? 0 : (state.jobs.get(running[0])?.submittedAt ?? 0);
  const isCatchingUp = catchUpMax > 1 && request.command.instant < submittedAt;
  return isCatchingUp ? "queue" : overlap;
}

/** Cancels the previous run, but not the runs of a backfill. */
function replace(applying: Applying, schedule: Schedule, request: FireRequest): Schedule {
  const { command, running } = request;
  const { instant } = command;
  for (const jobId of schedule.running) applyCancelJob(applying, { kind: "cancel-job", jobId });
  if (!running.some((jobId) => isLive(applying.state, jobId))) {
    return start(applying, { ...schedule, running: [] }, command);
  }
  const firing = { instant, outcome: "waiting", jobIds: [], detail: running[0] ?? "" } as const;
  return recorded({ ...schedule, waiting: [instant] }, firing);
}

function start(applying: Applying, schedule: Schedule, command: FireSchedule): Schedule {
  const { instant, jobIds } = command;
  const rejection = submitRun(applying, schedule, command);
  if (rejection !== null) {
    const { detail } = rejection;
    return recorded(schedule, { instant, outcome: "refused", jobIds: [], detail });
  }
  const running = [...schedule.running, ...jobIds].slice(-RUNNING_MAX);
  return recorded({ ...schedule, running }, { instant, outcome: "started", jobIds, detail: "" });
}

type NewRun = Pick<FireSchedule, "instant" | "flowId" | "jobIds" | "jobs">;

/** These rejections end when other jobs finish. */
const TEMPORARY: readonly Rejection["kind"][] = ["over-quota", "queue-full", "key-taken"];

export type RunRejection = { readonly detail: string; readonly isTemporary: boolean };

/** Submits the jobs of one run. Returns null, or why it could not. */
export function submitRun(
  applying: Applying,
  schedule: Schedule,
  command: NewRun,
): RunRejection | null {
  const run = applying.state.featureLevel >= PIPELINES_LEVEL ? runLink(schedule, command) : null;
  return withOwnerRights(applying, schedule, (mayUseAll) =>
    submit(applying.inNameOf(schedule.principal, run), schedule, { command, mayUseAll }),
  );
}

/** Calls `submitJobs` with the current rights of the schedule's owner. */
export function withOwnerRights(
  applying: Applying,
  schedule: Schedule,
  submitJobs: (mayUseAll: boolean) => Outcome,
): RunRejection | null {
  const { maySubmit, mayBeAdmin } = ownerRights(applying.state, schedule.principal);
  if (!maySubmit) {
    return { detail: `${schedule.principal} may not submit jobs any more`, isTemporary: false };
  }
  const outcome = submitJobs(schedule.mayUseAll && mayBeAdmin);
  if (outcome.kind !== "refused") return null;
  const { rejection } = outcome;
  return { detail: describeRejection(rejection), isTemporary: TEMPORARY.includes(rejection.kind) };
}

const runLink = (schedule: Schedule, { instant, flowId, jobIds }: NewRun): RunLink => ({
  schedule: schedule.id,
  createdIndex: schedule.createdIndex,
  at: instant,
  timezone: schedule.timezone,
  runId: flowId,
  jobCount: jobIds.length,
});

/** Several jobs are submitted as a flow: atomically, with their dependencies. */
function submit(
  applying: Applying,
  schedule: Schedule,
  { command, mayUseAll }: { readonly command: NewRun; readonly mayUseAll: boolean },
): Outcome {
  const { id: name, description } = schedule;
  const jobs = command.jobs ?? schedule.jobs;
  const [job] = jobs;
  const [jobId] = command.jobIds;
  if (jobs.length === 1 && job !== undefined && jobId !== undefined) {
    if (!needsFlow(decoded(job))) return submitJob(applying, { ...job, jobId }, { mayUseAll });
    const flow = { flowId: command.flowId, name, description, jobs: [{ ...job, jobId }] };
    return submitFlow(applying, flow, { mayUseAll, schedule: name });
  }
  const flow = bindFlow({ flowId: command.flowId, name, jobs: scheduledSpecs(jobs) });
  assert(flow.ok, "the jobs of a schedule were bound before it was stored");
  return submitFlow(applying, { ...flow.value, description }, { mayUseAll, schedule: name });
}

/** These fields are obeyed by the flow, so even a single job needs one. */
const needsFlow = ({ flowTimeoutMillis, allowFailure }: JobSpec): boolean =>
  flowTimeoutMillis > 0 || allowFailure;

export const scheduledSpecs = (jobs: readonly ScheduledJob[]): readonly NamedSpec[] =>
  jobs.map((job) => ({ name: job.name, spec: decoded(job) }));

function decoded({ spec }: ScheduledJob): JobSpec {
  const read = decodeSpec(spec);
  assert(read.ok, "the specs of a schedule were validated before it was stored");
  return read.value;
}

const describeRejection = (rejection: Rejection): string =>
  "name" in rejection ? `${rejection.kind} ${rejection.name}` : rejection.kind;

/** A firing that waited and then started has one entry in the history. */
const recorded = (schedule: Schedule, firing: Firing): Schedule => ({
  ...schedule,
  history: [...schedule.history.filter(({ instant }) => instant !== firing.instant), firing].slice(
    -HISTORY_MAX,
  ),
});

/** The ids of the jobs that start together. */
export const firingIds = (id: JobId, count: number): readonly JobId[] =>
  count === 1 ? [id] : Array.from({ length: count }, (_, i) => elementId(id, i));
