import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { ScheduledRun } from "../../schedules/state-reads.ts";
import {
  changedSteps,
  deletedRerun,
  isDefinedWork,
  isOwnWork,
  isRunReplaced,
  runForJob,
} from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { decodeSpec, encodeSpec } from "../../state/jobs/spec-codec.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import type { Choice, WantedStep } from "./choose-steps.ts";

/**
 * A rerun of a scheduled run counts as that run, so it does only the work of its schedule (ADR-0172).
 * A stored run can still have a changed rerun, which a new one must neither repeat nor build on.
 */

type JobRerun = {
  /** What a plain rerun would run. */
  readonly again: JobSpec;
  /** The caller's replacement for it. */
  readonly changed: Uint8Array | undefined;
  readonly isCurrent: boolean;
};

type FlowRerun = {
  readonly wanted: readonly WantedStep[];
  readonly chosen: ReadonlyMap<string, Choice>;
  readonly isCurrent: boolean;
};

type OtherWork = {
  readonly subject: string;
  readonly command: string;
  /** The id of a rerun whose work is no longer known. */
  readonly deleted: string | undefined;
};

/** The spec that the rerun of a job runs, unless it is other work. */
export function ownWork(view: ClusterView, job: Job, rerun: JobRerun): Result<Uint8Array, NlError> {
  const rejection = rejectOtherJob(view, job, rerun);
  return rejection === null ? ok(rerun.changed ?? encodeSpec(rerun.again)) : err(rejection);
}

function rejectOtherJob(view: ClusterView, job: Job, rerun: JobRerun): NlError | null {
  const whole = memberOf(view, job.id).job ?? job;
  const run = runForJob(view, whole);
  if (run === undefined) return null;
  // Admission rejects a spec that cannot be read.
  const changed = rerun.changed && decodeSpec(rerun.changed);
  if (changed?.ok && !isDefinedWork(changed.value, rerun.again)) return changesWork(run);
  return isRunReplaced(view, whole) ? null : rejectStoredChange(view, job, { ...rerun, run });
}

function rejectStoredChange(
  view: ClusterView,
  job: Job,
  { again, isCurrent, run }: JobRerun & { readonly run: ScheduledRun },
): NlError | null {
  const replacesAll = run.flowId === "" && (again.array?.only.length ?? 0) === 0;
  const [step] = replacesAll ? [] : changedSteps(view, run);
  if (step === undefined && (isCurrent || isOwnWork(view, run, memberOf(view, job.id))))
    return null;
  return run.flowId === ""
    ? hasOtherWork(run, {
        subject: `job ${job.id}`,
        command: `nl rerun ${run.runId} --current`,
        deleted: step && deletedRerun(view, run, step),
      })
    : stepHasOtherWork(view, run, step ?? again.name);
}

/** For a rerun that brings its own steps. */
export function rejectFile(view: ClusterView, flow: Flow): NlError | null {
  const job = storedJob(view, flow);
  const run = job && runForJob(view, job);
  return run ? changesWork(run) : null;
}

export function rejectOtherSteps(view: ClusterView, flow: Flow, rerun: FlowRerun): NlError | null {
  const { wanted, chosen, isCurrent } = rerun;
  const job = storedJob(view, flow);
  const run = job && !isRunReplaced(view, job) ? runForJob(view, job) : undefined;
  if (run?.rerunId === undefined) return null;
  const isKept = (step: string): boolean =>
    wanted.some(({ name }) => name === step) && chosen.get(step)?.keepsElements !== false;
  const changed = changedSteps(view, { ...run, flowId: flow.id });
  const step = isCurrent ? changed.find(isKept) : changed[0];
  return step === undefined ? null : stepHasOtherWork(view, run, step);
}

const storedJob = (view: ClusterView, { jobs }: Flow): Job | undefined =>
  jobs
    .values()
    .map(({ jobId }) => view.jobs.get(jobId))
    .find(Boolean);

const changesWork = ({ schedule }: ScheduledRun): NlError =>
  nlError(
    "invalid_argument",
    `a rerun cannot change the work of schedule ${schedule}`,
    "change the schedule and rerun with --current, or try the change with nl debug",
  );

const stepHasOtherWork = (view: ClusterView, run: ScheduledRun, step: string): NlError =>
  hasOtherWork(run, {
    subject: `step ${step}`,
    command: `nl rerun ${run.flowId} --current --from-step ${step}`,
    deleted: deletedRerun(view, run, step),
  });

function hasOtherWork({ schedule }: ScheduledRun, other: OtherWork): NlError {
  const { subject, command, deleted } = other;
  const message = deleted
    ? `${subject} cannot be compared with schedule ${schedule}, because its rerun ${deleted} has been deleted`
    : `${subject} was rerun with other work than schedule ${schedule} defines`;
  const hint = `run its present definition: ${command}`;
  return nlError(deleted ? "expired" : "wrong_state", message, hint);
}
