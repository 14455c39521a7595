import {
  JobsService,
  type RerunJobRequest,
  type SubmitJobResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { type NlError, nlError } from "../../lib/error-code.ts";
import type { ArraySpec, JobSpec } from "../../lib/job-spec.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { isJobOver } from "../../state/attempt-lifecycle.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { elementId, indexesOf } from "../../state/element-id.ts";
import { isElement } from "../../state/job-relations.ts";
import { encodeSpec } from "../../state/spec-codec.ts";
import { specOf } from "../../state/spec-of.ts";
import { needsLevel } from "../access-refusals.ts";
import { authorOf, type Caller, refuseUnlessOwner } from "../caller.ts";
import type { ApiContext } from "../context.ts";
import { afterAgain } from "./after-again.ts";
import { isOver } from "./get-job.ts";
import { proposeOne } from "./propose.ts";
import { readView } from "./read.ts";
import { resolveJob } from "./resolve-job.ts";
import { admitJob } from "./submit-job.ts";

/** The same job once more, in the name of who asks. Its new id is the idempotency key. */
export async function rerunJob(
  context: ApiContext,
  caller: Caller,
  request: RerunJobRequest,
): Promise<Result<SubmitJobResponse, NlError>> {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const found = resolveJob(view, request.jobId);
  if (!found.ok) return found;
  const job = found.value;
  const refusal =
    needsLevel(view, "running a job again") ??
    refuseUnlessOwner(caller, JobsService.rerunJob.path, job) ??
    refuseStreamed(job, request) ??
    refuseLive(job, request);
  if (refusal !== null) return err(refusal);
  const { spec, onlyFailed, newJobId } = request;
  const author = authorOf(caller.principal);
  const after = afterAgain(view, specOf(job.spec).after, author);
  const again = specAgain(view, job, { onlyFailed, after });
  const isDone = job.state === "completed" || again.array?.only.length === 0;
  if (onlyFailed && isDone) return err(nothingFailed(job));
  const isPart = onlyFailed || isElement(job);
  const bytes = spec === undefined ? encodeSpec(again) : changedSpec(spec, job, { again, isPart });
  const admitted = admitJob(context, { jobId: newJobId, spec: bytes });
  if (!admitted.ok) return admitted;
  const submitted = await proposeOne(context, caller, {
    body: { kind: "submit-jobs", jobs: [{ ...admitted.value, rerunOf: job.id }] },
    subject: `the submission of job ${newJobId}`,
  });
  return submitted.ok ? ok({ jobId: newJobId, ...submitted.value }) : submitted;
}

/** Somebody's own spec for it. What it says of other jobs as the job did holds as for every other try. */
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
  return SpecMessage.encode({
    ...spec,
    after: isSame ? [...again.after] : spec.after,
    array: spec.array && { ...spec.array, only: isPart ? [...only] : spec.array.only },
  }).finish();
}

/** The spec of another try, with what it waits for this time. */
export function specAgain(
  view: ClusterView,
  job: Job,
  { onlyFailed, after }: { readonly onlyFailed: boolean; readonly after: JobSpec["after"] },
): JobSpec {
  const spec = specOf(job.spec);
  return { ...spec, held: false, after, array: arrayAgain(view, job, spec.array, onlyFailed) };
}

function arrayAgain(
  view: ClusterView,
  job: Job,
  array: ArraySpec | null,
  onlyFailed: boolean,
): ArraySpec | null {
  if (array === null) return null;
  // An element alone keeps its index.
  if (job.links !== null && isElement(job)) return { ...array, only: [job.links.index] };
  if (!onlyFailed) return array;
  const isDone = (index: number): boolean => {
    const id = elementId(job.id, index);
    const element = view.jobs.get(id) ?? view.expired(id);
    if (element?.state === "completed") return true;
    // It may complete yet.
    return !isJobOver(job) && (element === undefined || !isJobOver(element));
  };
  return { ...array, only: indexesOf(array).filter((index) => !isDone(index)) };
}

function refuseStreamed(job: Job, request: RerunJobRequest): NlError | null {
  const isStreamed = request.spec === undefined && specOf(job.spec).interactive;
  return isStreamed
    ? nlError(
        "wrong_state",
        `job ${job.id} read its input from a stream, which is gone`,
        "submit it anew, with its input",
      )
    : null;
}

/** What still runs has not failed, and would run twice. */
const refuseLive = (job: Job, { onlyFailed }: RerunJobRequest): NlError | null =>
  onlyFailed && !isOver(job)
    ? nlError("wrong_state", `job ${job.id} is not over yet`, `once it is: nl wait ${job.id}`)
    : null;

const nothingFailed = ({ id }: Job): NlError =>
  nlError("wrong_state", `nothing of job ${id} has failed`, `nl rerun ${id} runs it all again`);
