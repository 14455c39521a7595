import type {
  SubmitJobResponse,
  SubmitJobsResponse,
  SubmitOutcome,
} from "../../../../proto/gen/nl/v1/jobs.ts";
import { JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { assert } from "../../../lib/assert.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import { type NlError, nlError } from "../../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../../model/feature-level.ts";
import { isJobId, type JobId } from "../../../model/ids.ts";
import { mayNotify } from "../../../model/notifications/notification-settings.ts";
import type { Applied } from "../../../replica/replica.ts";
import { unenforcedMemory } from "../../../scheduler/unenforced-memory.ts";
import type { CommandBody, Outcome, SubmittedJob } from "../../../state/command.ts";
import type { DefaultValues } from "../../../state/defaults/job-defaults.ts";
import { withoutCallerEnv } from "../../../state/jobs/submitted-spec.ts";
import { rejectionError } from "../../../state/rejection-table.ts";
import { defaultsFor } from "../../defaults/fill-defaults.ts";
import { rejectSecretUrls, targetsWithSecrets } from "../../notifications/admit-target.ts";
import { auditDenial, isDenial } from "../../pipeline/admit-caller.ts";
import type { Caller } from "../../pipeline/caller.ts";
import { authorOf } from "../../pipeline/caller.ts";
import type { ApiContext } from "../../pipeline/context.ts";
import { overloaded, proposeError, type Unproposed } from "../../pipeline/errors.ts";
import { propose, proposeOne } from "../../pipeline/propose.ts";
import { mayUseAll } from "../../secrets/secrets.ts";
import { notAnId } from "../resolve-job.ts";
import { admitEnvironment, sentEnvironment } from "./admit-environment.ts";
import { admitSpec, tooNew } from "./admit-spec.ts";
import type { EncodedSubmission } from "./submission.ts";

/** A log entry holds 512 KiB; some of it is the command's own frame. */
export const ENTRY_SPEC_BYTES_MAX = 500 * 1024;
/** Id, tags and lengths of one job in a command, and its marks. */
const JOB_FRAME_BYTES = 76;
/** Applying one entry must stay well below the 5 ms that a turn may spend on it. */
export const ENTRY_JOBS_MAX = 1_024;

export async function submitJob(
  context: ApiContext,
  caller: Caller,
  request: EncodedSubmission,
): Promise<Result<SubmitJobResponse, NlError>> {
  const admitting = admitSubmission(context, caller, request);
  const admitted = admitting instanceof Promise ? await admitting : admitting;
  if (!admitted.ok) return admitted;
  const { jobId } = admitted.value;
  const submitted = await proposeOne(context, caller, {
    body: submission([admitted.value], mayUseAll(caller)),
    subject: `the submission of job ${jobId}`,
  });
  if (!submitted.ok) return submitted;
  const memoryWarning = unenforcedMemory(
    context.replica.view,
    [admitted.value],
    authorOf(caller.principal),
  );
  return ok({ jobId, ...submitted.value, memoryWarning });
}

/** Many jobs in few entries; each job is answered on its own, in the order of the request. */
export async function submitJobs(
  context: ApiContext,
  caller: Caller,
  jobs: readonly EncodedSubmission[],
): Promise<Result<SubmitJobsResponse, NlError>> {
  if (!context.replica.hasCapacity()) return err(overloaded());
  const outcomes: SubmitOutcome[] = new Array(jobs.length);
  const entries = await cutIntoEntries({ context, caller }, jobs, outcomes);
  await Promise.all(
    entries.map(async (entry) => {
      const applied = await submitEntry(context, caller, entry);
      entry.forEach((slot, i) => {
        outcomes[slot.position] = outcomeMessage(slot.job, applied, i);
      });
    }),
  );
  const admitted = entries.flat().map(({ job }) => job);
  const memoryWarning = unenforcedMemory(
    context.replica.view,
    admitted,
    authorOf(caller.principal),
  );
  const first = outcomes.find(({ failure }) => failure === undefined);
  if (first !== undefined && memoryWarning !== undefined) first.memoryWarning = memoryWarning;
  return ok({ outcomes });
}

/** The specs may use fields that are newer than this version, which it would not even decode. */
export async function submitNewer(
  context: ApiContext,
  caller: Caller,
  request: { readonly jobs: readonly EncodedSubmission[]; readonly level: number },
): Promise<Result<SubmitJobsResponse, NlError>> {
  if (request.level > FEATURE_LEVEL) return err(tooNew(request.level, FEATURE_LEVEL));
  return submitJobs(context, caller, request.jobs);
}

/** A job of a batch, and where its answer belongs. */
type Slot = { readonly position: number; readonly job: SubmittedJob };

/** Groups the admissible jobs; the others get their outcome at once. */
async function cutIntoEntries(
  { context, caller }: { readonly context: ApiContext; readonly caller: Caller },
  jobs: readonly EncodedSubmission[],
  outcomes: SubmitOutcome[],
): Promise<readonly (readonly Slot[])[]> {
  const entries: Slot[][] = [];
  let entry: Slot[] = [];
  let remaining = 0;
  let checkedBytes = 0;
  for (const [position, request] of jobs.entries()) {
    // Validating megabytes of specs in one turn would delay heartbeats.
    if (checkedBytes > ENTRY_SPEC_BYTES_MAX) {
      await new Promise<void>((resolve) => context.platform.timers.soon(resolve));
      checkedBytes = 0;
    }
    checkedBytes += request.spec.length;
    const admitting = admitSubmission(context, caller, request);
    const admitted = admitting instanceof Promise ? await admitting : admitting;
    if (!admitted.ok) {
      outcomes[position] = rejectedOutcome(request.jobId, admitted.error);
      continue;
    }
    const bytes = submittedBytes(admitted.value);
    if (bytes > remaining || entry.length >= ENTRY_JOBS_MAX) {
      entry = [];
      entries.push(entry);
      remaining = ENTRY_SPEC_BYTES_MAX;
    }
    entry.push({ position, job: admitted.value });
    remaining -= bytes;
  }
  return entries;
}

/**
 * Proposes one entry of a batch or stream. It waits for queue capacity instead of failing, because
 * the first part of the batch may already be in the log.
 */
export async function submitEntry(
  context: ApiContext,
  caller: Caller,
  entry: readonly { readonly job: SubmittedJob }[],
): Promise<Result<Applied, Unproposed>> {
  const jobs = entry.map((slot) => slot.job);
  for (;;) {
    const applied = await propose(context, caller, submission(jobs, mayUseAll(caller)));
    const isOverloaded = !applied.ok && applied.error.kind === "overloaded";
    if (isOverloaded && (await waitForQueueSpace(context, caller.deadlineMillis))) continue;
    const rejection = entryErrors(applied).find(isDenial);
    if (rejection) auditDenial(context, caller, { path: JobsService.submitJobs.path, rejection });
    return applied;
  }
}

/** The call as a whole succeeds, so the pipeline does not see these. */
function entryErrors(applied: Result<Applied, Unproposed>): readonly NlError[] {
  if (!applied.ok) return applied.error.kind === "rejected" ? [applied.error.error] : [];
  const rejected = applied.value.outcomes.filter((outcome) => outcome.kind === "refused");
  return rejected.map(({ rejection }) => rejectionError(rejection));
}

/** False if the deadline passed without free capacity, or the caller disconnected. */
export function waitForQueueSpace(context: ApiContext, deadlineMillis: number): Promise<boolean> {
  const { clock, timers } = context.platform;
  const left = deadlineMillis - clock.monotonicMillis();
  if (left <= 0 || context.stopping.aborted) return Promise.resolve(false);
  return new Promise((resolve) => {
    const cancel = timers.after(left, () => resolve(false));
    context.replica.whenCapacity(() => {
      cancel();
      resolve(true);
    });
  });
}

/** The names of a job's secrets are stored next to the spec as well as in it. */
export const submittedBytes = ({ spec, secrets }: SubmittedJob): number =>
  spec.length * (secrets === undefined ? 1 : 2) + JOB_FRAME_BYTES;

export const submission = (jobs: readonly SubmittedJob[], anySecret: boolean): CommandBody =>
  anySecret && jobs.some(({ secrets }) => secrets !== undefined)
    ? { kind: "submit-jobs", jobs, mayUseAll: true }
    : { kind: "submit-jobs", jobs };

type Admission = Result<SubmittedJob, NlError>;

/** Asynchronous only for a job that needs the vault, so that the others cost no promise. */
function admitSubmission(
  context: ApiContext,
  caller: Caller,
  { jobId, spec }: EncodedSubmission,
): Admission | Promise<Admission> {
  const sent = sentEnvironment(spec);
  const admitted = admitJob(context, {
    jobId,
    spec: sent === undefined ? spec : withoutCallerEnv(spec),
  });
  if (!admitted.ok) return admitted;
  const targets = targetsWithSecrets(admitted.value);
  const finish = (): Admission | Promise<Admission> =>
    sent === undefined
      ? admitted
      : admitEnvironment(context, caller, { job: admitted.value, sent });
  if (targets.length === 0) return finish();
  return rejectSecretUrls(context, caller, targets).then((error) =>
    error ? err(error) : finish(),
  );
}

/** Checks what a client sent and brings the spec into its canonical bytes. */
export function admitJob(
  { replica, notifications }: ApiContext,
  request: EncodedSubmission,
  defaults?: DefaultValues,
): Result<SubmittedJob, NlError> {
  const { jobId } = request;
  if (!isJobId(jobId)) return err(notAnId(jobId));
  const { view } = replica;
  const admitted = admitSpec(request.spec, view.featureLevel, defaults ?? defaultsFor(view, jobId));
  if (!admitted.ok) return admitted;
  const { canonical: spec, secrets, notified } = admitted.value;
  const rejection = rejectNotified(notified, notifications);
  if (rejection !== null) return err(rejection);
  return ok(secrets.length === 0 ? { jobId, spec } : { jobId, spec, secrets });
}

/** Null if the leader is allowed to send to every notification recipient. */
export function rejectNotified(
  notified: readonly string[],
  notifications: ApiContext["notifications"],
): NlError | null {
  for (const to of notified) {
    const allowed = mayNotify(to, notifications());
    if (!allowed.ok) return nlError("invalid_spec", `notify: ${allowed.error}`);
  }
  return null;
}

/** The answer to the `i`-th job of an entry. */
export function outcomeMessage(
  job: SubmittedJob,
  applied: Result<Applied, Unproposed>,
  i: number,
): SubmitOutcome {
  if (!applied.ok) {
    const error = proposeError(applied.error, `submitting job ${job.jobId}`);
    return rejectedOutcome(job.jobId, error);
  }
  const outcome = applied.value.outcomes[i];
  assert(outcome !== undefined, "every submitted job has an outcome");
  return answered(job.jobId, outcome);
}

function answered(jobId: JobId, outcome: Outcome): SubmitOutcome {
  if (outcome.kind === "refused") return rejectedOutcome(jobId, rejectionError(outcome.rejection));
  return { jobId, index: outcome.index, existed: outcome.existed, failure: undefined };
}

export const rejectedOutcome = (jobId: string, failure: NlError): SubmitOutcome => ({
  jobId,
  index: 0,
  existed: false,
  failure: { ...failure },
});
