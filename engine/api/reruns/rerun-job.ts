import { JobsService, type RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import { renameItemsSource, withoutItems } from "../../model/job-fields/items-from.ts";
import { fieldChanges } from "../../model/job-fields/same-work.ts";
import type { ArraySpec, JobSpec } from "../../model/job-spec.ts";
import { removedInput } from "../../scheduler/inputs/removed-input.ts";
import { asCaller, currentSpec, rejectEarlierJob } from "../../schedules/api-reruns.ts";
import { beganWithPresentJobs, changesOfJob, upgradedSpec } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { NO_DEFAULTS } from "../../state/defaults/job-defaults.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { withoutCallerEnv } from "../../state/jobs/submitted-spec.ts";
import { oldApprovalBefore } from "../../state/lineage/approvals.ts";
import { dependenciesOfRerun } from "../../state/lineage/dependency-runs.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { currentFlow, newerRun, originalFlow, ownRuns } from "../../state/lineage/latest-runs.ts";
import { asOwner, isOwner, runsAs, type Submitter } from "../access/as-owner.ts";
import { authorizeStart } from "../access/authorize-start.ts";
import {
  needsSuccess,
  rejectMissingApproval,
  requiredJobs,
} from "../approvals/missing-approval.ts";
import { rejectDroppedField } from "../jobs/reject-dropped-field.ts";
import { resolveJob } from "../jobs/resolve-job.ts";
import { withEnvironment } from "../jobs/submit/admit-environment.ts";
import { admitJob, submission } from "../jobs/submit/submit-job.ts";
import { type ResponseOf, type ViewCall, withView } from "../operations/handler.ts";
import { type Caller, rejectUnlessOwner } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { rejectBothDefinitions, rejectChangedJob } from "./choose-definition.ts";
import { rejectOlderInputs } from "./choose-repair.ts";
import {
  failedIndexes,
  isRepaired,
  remainderAfter,
  repeatingRun,
  unmetConditions,
} from "./failed-work.ts";
import { inTurn, wouldRunTwice } from "./live-work.ts";
import { ownWork } from "./own-work.ts";
import {
  oldApproval,
  onlyOwnerChanges,
  withTakeOverHint,
  withVersionHint,
} from "./rerun-errors.ts";
import { rerunParameters } from "./rerun-parameters.ts";
import { mixedInputs, rejectUncertainInputs } from "./uncertain-inputs.ts";

/** The same job once more, for the same owner. Its new id is the idempotency key. */
export const rerunJob = withView<"rerunJob">(({ request, ...call }) => {
  const found = resolveJob(call.view, request.jobId);
  if (!found.ok) return found;
  const job = found.value;
  // The elements of an array do not wait for each other.
  const work = `${memberOf(call.view, job.id).step.id}/${isElement(job) ? job.links?.index : ""}`;
  return inTurn(call.context, work, (view) => submitRerun({ ...call, view }, request));
});

async function submitRerun(
  { context, caller, view }: ViewCall,
  request: RerunJobRequest,
): Promise<Result<ResponseOf<"rerunJob">, NlError>> {
  const found = resolveJob(view, request.jobId);
  if (!found.ok) return found;
  const job = found.value;
  const rejection =
    rejectUnlessOwner(caller, JobsService.rerunJob.path, job) ??
    rejectChanged(caller, job, request) ??
    rejectCurrent(request) ??
    rejectDroppedField(job, request) ??
    rejectStreamed(job, request) ??
    rejectLate(view, job, request);
  const allowed = rejection
    ? err(rejection)
    : unlessLive(await authorizeRerun(context, caller, { job, request }), view, { job, request });
  const runChanges = changesOfJob(view, job);
  if (!allowed.ok) return err(withTakeOverHint(allowed.error, runChanges));
  const { newJobId } = request;
  const { submitter, spec: defined } = allowed.value;
  const bytes = specBytes(view, job, { ...request, defined });
  if (!bytes.ok) return err(withVersionHint(bytes.error, runChanges));
  // The job already has the defaults that applied when it was submitted.
  const admitted =
    rejectUnchosen(view, job, request) ??
    admitJob(context, { jobId: newJobId, spec: withoutCallerEnv(bytes.value) }, NO_DEFAULTS);
  if (!admitted.ok) return admitted;
  if (request.dryRun) return ok({ jobId: job.id, index: view.appliedIndex, existed: false });
  const { after, array } = SpecMessage.decode(bytes.value);
  // Admission has validated the conditions.
  const unmet = unmetConditions(view, job, after as JobSpec["after"]);
  const again = withEnvironment(admitted.value, specOf(job.spec).callerEnv);
  const submitted = await proposeOne(context, submitter.caller, {
    body: submission([{ ...again, rerunOf: job.id, ...causeOf(unmet) }], submitter.mayUseAll),
    subject: `submitting job ${newJobId}`,
  });
  if (!submitted.ok) return submitted;
  // Only now does the state have the reruns that were requested at the same time.
  const now = context.replica.view;
  const only = array?.only ?? [];
  const remainder = {
    ...remainderAfter(now, job, only),
    unmet: notedAsUnmet(now, admitted.value.jobId, unmet),
    runChanges,
    ...runsAs(caller, job),
    ...(defined && rerunParameters(now, caller, { earlier: [job], steps: [{ spec: defined }] })),
    ...(only.length > 0 && mixedInputs(now, job)),
  };
  return ok({ jobId: newJobId, ...submitted.value, remainder });
}

/** A caller who may not rerun the job learns that, rather than being advised to wait. */
function unlessLive<T>(
  allowed: Result<T, NlError>,
  view: ClusterView,
  { job, request }: { readonly job: Job; readonly request: RerunJobRequest },
): Result<T, NlError> {
  const live = allowed.ok ? rejectLive(view, job, request) : null;
  return live === null ? allowed : err(live);
}

const causeOf = (unmet: readonly string[]) =>
  unmet.length > 0 && ({ rerunCause: "forced" } as const);

/** The schedule may have changed since a request that is being repeated. */
function rejectUnchosen(view: ClusterView, job: Job, request: RerunJobRequest) {
  if (view.jobs.has(request.newJobId as JobId) || beganWithPresentJobs(view, job)) return null;
  const rejection = rejectChangedJob(changesOfJob(view, job), request);
  return rejection && err(rejection);
}

/** The rights of the rerun and, with `current`, the definition that its schedule has now. */
async function authorizeRerun(
  context: ApiContext,
  caller: Caller,
  { job, request }: { readonly job: Job; readonly request: RerunJobRequest },
): Promise<Result<{ readonly submitter: Submitter; readonly spec?: JobSpec }, NlError>> {
  if (request.current) return currentSpec(context, caller, job);
  if (request.spec !== undefined) return ok({ submitter: asCaller(caller) });
  const original = { subject: `job ${job.id}`, principal: job.principal, jobs: [job] };
  const { view } = context.replica;
  const owner = authorizeStart(view, caller, {
    method: JobsService.rerunJob.path,
    object: job,
    byRole: () => asOwner(view, caller, original),
    rejectOtherWork: (schedule) => rejectEarlierJob(view, job, schedule),
  });
  return owner.ok ? ok({ submitter: owner.value }) : owner;
}

/** A rerun that needs deleted files does not go on without them: it fails, and says why. */
function notedAsUnmet(view: ClusterView, rerunId: JobId, unmet: string[]): string[] {
  const rerun = unmet.length > 0 ? view.jobs.get(rerunId) : undefined;
  return rerun && !originalFlow(view, rerun) && removedInput(view, rerun) ? [] : unmet;
}

const rejectChanged = (caller: Caller, job: Job, { spec }: RerunJobRequest): NlError | null =>
  spec === undefined || isOwner(caller, job) ? null : onlyOwnerChanges(`job ${job.id}`, job);

function rejectCurrent({ current, original, spec }: RerunJobRequest): NlError | null {
  if (!current || spec === undefined) return rejectBothDefinitions({ current, original });
  return nlError(
    "invalid_argument",
    "--current cannot be combined with other changes",
    "use one of them",
  );
}

/** `defined` is the present definition of the job's schedule, if the rerun uses it. */
function specBytes(
  view: ClusterView,
  job: Job,
  { spec, onlyFailed, newJobId, defined }: RerunJobRequest & Pick<Rerunning, "defined">,
): Result<Uint8Array, NlError> {
  const after = dependenciesOfRerun(view, job, defined?.after);
  const whole = memberOf(view, job.id).job ?? job;
  const changes = defined ? fieldChanges(upgradedSpec(view, whole), defined) : [];
  if (isElement(job) && changes.includes("array")) return err(otherElements(whole));
  // As in a flow, a changed array keeps none of its elements.
  const isOnlyFailed = onlyFailed && changes.length === 0;
  const wanted = rerunSpec(view, job, { onlyFailed: isOnlyFailed, after, defined });
  const again = withoutRepeated(view, job, { wanted, newJobId, isOnlyFailed });
  if (onlyFailed && isRepaired(view, job)) return err(nothingFailed(job));
  // A replacement spec may have dropped the dependency.
  const kept = after.filter((one) => spec?.after.some(({ job: id }) => id === one.job) ?? true);
  const gained = defined?.after.filter(needsSuccess).map(({ job: id }) => id) ?? [];
  const rejection =
    rejectDependencies(view, job, kept) ?? rejectMissingApproval(view, gained, kept);
  if (rejection !== null) return err(rejection);
  const isPart = onlyFailed || isElement(job);
  const changed = spec && changedSpec(spec, job, { again, isPart });
  return ownWork(view, job, { again, changed, isCurrent: defined !== undefined });
}

type Repeating = {
  readonly wanted: JobSpec;
  readonly newJobId: string;
  readonly isOnlyFailed: boolean;
};

/** Leaves out the elements that another rerun is repeating. A repeated request keeps its own. */
function withoutRepeated(
  view: ClusterView,
  job: Job,
  { wanted, newJobId, isOnlyFailed }: Repeating,
): JobSpec {
  if (!isOnlyFailed || wanted.array === null || isElement(job)) return wanted;
  const made = view.jobs.get(newJobId as JobId);
  const repeating = repeatingRun(view, job);
  const only = made
    ? (specOf(made.spec).array?.only ?? wanted.array.only)
    : wanted.array.only.filter((index) => repeating(index) === undefined);
  return { ...wanted, array: { ...wanted.array, only } };
}

function rejectDependencies(view: ClusterView, job: Job, after: JobSpec["after"]): NlError | null {
  const approval = oldApprovalBefore(view, job, { isRerun: true });
  return (
    rejectUncertainInputs(view, job, after) ??
    rejectMissingApproval(view, requiredJobs(view, job), after) ??
    (approval && oldApproval(approval, currentFlow(view, job)?.id ?? ""))
  );
}

/** Applies the caller's replacement spec. Unchanged dependencies are resolved as for any rerun. */
function changedSpec(
  spec: SpecMessage,
  job: Job,
  { again, isPart }: { readonly again: JobSpec; readonly isPart: boolean },
): Uint8Array {
  const before = specOf(job.spec).after;
  const isSame =
    spec.after.length === before.length &&
    before.every(({ job: id, when }, i) => {
      const dependency = spec.after[i];
      return dependency?.job === id && dependency.when === when;
    });
  const only = again.array?.only ?? [];
  const items = hasSameSource(spec, specOf(job.spec)) && sameItems(again);
  return SpecMessage.encode({
    ...spec,
    // The CLI of 1.6.0 sends the stored value back.
    resumes: undefined,
    // A rerun must not start without approval.
    approve: spec.approve || again.approve,
    after: isSame ? [...again.after] : spec.after,
    array: spec.array && { ...spec.array, only: isPart ? [...only] : spec.array.only, ...items },
  }).finish();
}

/** Whether the items are listed at the start, from the same step or nodes as before. */
const hasSameSource = ({ array }: SpecMessage, { array: before }: JobSpec): boolean =>
  array?.allNodes
    ? before?.allNodes === true
    : array?.itemsFrom !== undefined && array.itemsFrom === before?.itemsFrom;

/** The items of a rerun without changes: those already read for a part, otherwise none yet. */
const sameItems = ({ array }: JobSpec) =>
  array && {
    count: array.count,
    items: [...array.items],
    only: [...array.only],
    itemsFrom: array.itemsFrom,
    allNodes: array.allNodes,
  };

type Rerunning = {
  readonly onlyFailed: boolean;
  readonly after: JobSpec["after"];
  readonly defined?: JobSpec | undefined;
};

/** The spec of a rerun, with its updated dependencies. */
export function rerunSpec(
  view: ClusterView,
  job: Job,
  { onlyFailed, after, defined }: Rerunning,
): JobSpec {
  const spec = defined ?? upgradedSpec(view, job);
  const part = spec.array && { ...spec.array, ...selectedElements(view, job, onlyFailed) };
  // A part keeps the items that its indexes refer to.
  const array = part?.only.length === 0 && !onlyFailed ? withoutItems(part) : part;
  const latestRun = (id: string): string =>
    dependenciesOfRerun(view, job, [{ job: id, when: "any" }]).at(-1)?.job ?? id;
  return renameItemsSource({ ...spec, held: false, resumes: undefined, after, array }, latestRun);
}

/** Null if the whole job runs again. */
function selectedElements(
  view: ClusterView,
  job: Job,
  onlyFailed: boolean,
): Partial<ArraySpec> | null {
  const { array } = specOf(job.spec);
  if (array === null) return null;
  // An element that is rerun alone keeps its index.
  if (job.links !== null && isElement(job)) return { ...array, only: [job.links.index] };
  const { count, items } = array;
  return onlyFailed ? { count, items, only: failedIndexes(view, job) } : null;
}

/** Without new input, the command would read nothing, and most commands then succeed. */
function rejectStreamed(job: Job, { spec }: RerunJobRequest): NlError | null {
  const isStreamed = specOf(job.spec).interactive && !spec?.interactive && !spec?.stdin;
  return isStreamed
    ? nlError(
        "wrong_state",
        `cannot rerun job ${job.id}: its input was streamed and is not stored`,
        "submit it again with its input",
      )
    : null;
}

/** An unfinished job has not failed. It would run twice, unless it is stopped for its rerun. */
function rejectLive(view: ClusterView, job: Job, request: RerunJobRequest): NlError | null {
  const { onlyFailed, newJobId } = request;
  // A repeated request would find its own rerun.
  if (view.jobs.has(newJobId as JobId)) return null;
  const runs = onlyFailed || isElement(job) ? null : ownRuns(view, job);
  const repeated = runs?.full.id === job.id ? runs.jobs : [job];
  const isPart = onlyFailed && !isElement(job) && specOf(job.spec).array !== null;
  const newer = isPart ? repeatsAllFailures(view, job) : sameRerun(view, job, request);
  const live =
    repeated.find((one) => (onlyFailed ? !isJobFinished(one) : wouldRunTwice(one))) ??
    (newer && wouldRunTwice(newer) ? newer : undefined);
  if (live === undefined) return null;
  const { id } = live;
  return onlyFailed
    ? nlError("wrong_state", `job ${id} has not finished`, `wait for it first: nl wait ${id}`)
    : nlError(
        "wrong_state",
        `job ${id} has not finished, so it would run twice`,
        `wait for it, or cancel it first: nl cancel ${id}`,
      );
}

/** One of the reruns that repeat the failed elements, if they leave none. */
function repeatsAllFailures(view: ClusterView, job: Job): Job | undefined {
  const reruns = failedIndexes(view, job).map(repeatingRun(view, job));
  return reruns.includes(undefined) ? undefined : reruns[0];
}

/** The latest rerun, unless the request changes the job to other work, as in a parameter sweep. */
function sameRerun(view: ClusterView, job: Job, { spec }: RerunJobRequest): Job | undefined {
  const newer = newerRun(view, job);
  const changed = newer && spec && decodeSpec(SpecMessage.encode(spec).finish());
  if (!newer || !changed?.ok) return newer;
  const differsFrom = (one: Job): boolean =>
    fieldChanges(specOf(one.spec), changed.value).length > 0;
  return differsFrom(job) && differsFrom(newer) ? undefined : newer;
}

/** A changed command may not read its inputs, or may write elsewhere. */
const rejectLate = (view: ClusterView, job: Job, { spec }: RerunJobRequest): NlError | null =>
  spec === undefined ? rejectOlderInputs(view, job) : null;

const nothingFailed = ({ id }: Job): NlError =>
  nlError(
    "wrong_state",
    `job ${id} has no failures to rerun`,
    `to rerun all of it: nl rerun ${id}`,
  );

const otherElements = ({ id }: Job): NlError =>
  nlError(
    "wrong_state",
    `the schedule now has other elements than job ${id}`,
    `to rerun all of them: nl rerun ${id} --current`,
  );
