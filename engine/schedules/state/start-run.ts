import { assert } from "../../lib/assert.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { RunCause } from "../../model/jobs/run-cause.ts";
import { newestWithin } from "../../model/limits.ts";
import { ownerRights } from "../../state/access/owner-rights.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Outcome, Rejection } from "../../state/command.ts";
import { bindFlow, type NamedSpec } from "../../state/flows/bind-flow.ts";
import { submitFlow } from "../../state/flows/submit-flow.ts";
import { dropDeadLetter } from "../../state/jobs/dead-letters.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import type { StartingRun } from "../../state/jobs/schedule-link.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { submitJob } from "../../state/jobs/submit-jobs.ts";
import { anchorOfRun } from "./run-anchor.ts";
import { backfillCursor, EXPIRED_CURSOR } from "./runs/backfill-cursor.ts";
import { carries } from "./runs/carry.ts";
import { recordChosenParameters } from "./runs/chosen-parameters.ts";
import { recordStart } from "./runs/follow-run.ts";
import { runAt } from "./runs/read-runs.ts";
import { timezoneFor } from "./runs/record-firing.ts";
import type { Schedule, ScheduledJob } from "./schedule.ts";

type NewRun = {
  /** What runs, and with whose rights. */
  readonly definition: Schedule;
  readonly cause: RunCause;
  /** The time that the run stands for, and its ids (`firingIds`). No id is ever used twice. */
  readonly key: {
    readonly at: UnixMillis;
    readonly runId: string;
    readonly jobIds: readonly JobId[];
  };
  /** The jobs with this run's own values. By default, those of the definition. */
  readonly parameters?: { readonly jobs: readonly ScheduledJob[] | undefined };
  /** Whether its parameter values differ from the defaults, so that `needs` ignores it. */
  readonly hasOwnValues?: boolean;
  /** Replaces the carried result. */
  readonly previousResult?: string | undefined;
  readonly anchorId?: string | undefined;
};

/** These rejections end when other jobs finish. */
const TEMPORARY: readonly Rejection["kind"][] = ["over-quota", "queue-full", "key-taken"];

export type RunRejection = { readonly detail: string; readonly isTemporary: boolean };

/**
 * Submits the jobs of one run. Returns null, or why it could not. Every trigger starts its runs
 * here, after it has decided that the run is due and is no repetition.
 */
export function startRun(applying: Applying, run: NewRun): RunRejection | null {
  const { state } = applying;
  const { definition, key } = run;
  if (hasExpiredCursor(state, run)) return { detail: EXPIRED_CURSOR, isTemporary: false };
  const replaced = [...(state.scheduledJobs(definition).byTime.get(key.at) ?? [])];
  const earlier = runAt(state, definition, key.at);
  const link = runLink(
    run,
    run.cause === "backfill" ? definition.timezone : timezoneFor(definition, earlier),
  );
  const anchor = anchorOfRun(state, run);
  const owner = applying.inNameOf(definition.principal, { ...link, anchor });
  const rejection = withOwnerRights(applying, definition, (all) => submit(owner, run, all));
  if (rejection !== null) return rejection;
  // As with a rerun, the failures of the earlier runs of this time are taken over.
  for (const jobId of replaced) dropDeadLetter(applying, jobId);
  recordStart(applying, { definition, link, earlier, previousResult: run.previousResult });
  recordOwnValues(applying, run);
  return null;
}

const hasExpiredCursor = (view: ClusterView, { cause, definition, key }: NewRun): boolean =>
  cause === "backfill" &&
  carries(definition) &&
  backfillCursor(view, definition, key.at).kind === "expired";

/** The schedule after a run has started that is not a backfill's. */
export const withStartedRun = (schedule: Schedule, jobIds: readonly JobId[]): Schedule => ({
  ...schedule,
  running: newestWithin("trackedJobs", [...schedule.running, ...jobIds]),
});

/** The ids of the jobs that start together. */
export const firingIds = (id: JobId, count: number): readonly JobId[] =>
  count === 1 ? [id] : Array.from({ length: count }, (_, i) => elementId(id, i));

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

function recordOwnValues(applying: Applying, run: NewRun): void {
  const { definition, key, parameters, hasOwnValues } = run;
  if (!hasOwnValues) return;
  recordChosenParameters(applying, runAt(applying.state, definition, key.at), {
    own: scheduledSpecs(parameters?.jobs ?? []),
    defined: scheduledSpecs(definition.jobs),
  });
}

function runLink(run: NewRun, timezone: string): StartingRun {
  const { definition, cause, key, hasOwnValues } = run;
  return {
    schedule: definition.id,
    createdIndex: definition.createdIndex,
    at: key.at,
    timezone,
    runId: key.runId,
    jobCount: key.jobIds.length,
    cause,
    ...(hasOwnValues && { hasOwnValues }),
  };
}

/** Several jobs are submitted as a flow: atomically, with their dependencies. */
function submit(applying: Applying, run: NewRun, mayUseAll: boolean): Outcome {
  const { id: name, description } = run.definition;
  const { runId: flowId, jobIds } = run.key;
  const jobs = run.parameters?.jobs ?? run.definition.jobs;
  const [job] = jobs;
  const [jobId] = jobIds;
  if (jobs.length === 1 && job !== undefined && jobId !== undefined) {
    if (!needsFlow(decoded(job))) return submitJob(applying, { ...job, jobId }, { mayUseAll });
    const flow = { flowId, name, description, jobs: [{ ...job, jobId }] };
    return submitFlow(applying, flow, { mayUseAll, schedule: name });
  }
  const flow = bindFlow({ flowId, name, jobs: scheduledSpecs(jobs) });
  assert(flow.ok, "the jobs of a schedule were bound before it was stored");
  return submitFlow(applying, { ...flow.value, description }, { mayUseAll, schedule: name });
}

/** These fields are obeyed by the flow, so even a single job needs one. */
export const needsFlow = ({ flowTimeoutMillis, allowFailure, emptyOnExit }: JobSpec): boolean =>
  flowTimeoutMillis > 0 || allowFailure || emptyOnExit > 0;

export const scheduledSpecs = (jobs: readonly ScheduledJob[]): readonly NamedSpec[] =>
  jobs.map((job) => ({ name: job.name, spec: decoded(job) }));

function decoded({ spec }: ScheduledJob): JobSpec {
  const read = decodeSpec(spec);
  assert(read.ok, "the specs of a schedule were validated before it was stored");
  return read.value;
}

const describeRejection = (rejection: Rejection): string =>
  "name" in rejection ? `${rejection.kind} ${rejection.name}` : rejection.kind;
