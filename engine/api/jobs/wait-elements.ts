import type {
  FinishedElement,
  WaitElementsRequest,
  WaitElementsResponse,
} from "../../../proto/gen/nl/v1/calls.ts";
import { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { firstOf } from "../../lib/first-of.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import { changeMessage } from "../../model/node/node-change.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { expiredElement } from "../../state/store/displaced-elements.ts";
import { withView } from "../operations/handler.ts";
import { withSmallOutputs } from "../output/small-outputs.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { draining, overloaded } from "../pipeline/errors.ts";
import { endMessage, WAITERS_MAX } from "./get-job.ts";
import { briefJob } from "./redact-job.ts";
import { resolveJob } from "./resolve-job.ts";
import { whyWaiting } from "./why-waiting.ts";

/** Short, so that the caller can show why nothing runs. */
const WAIT_MILLIS = 1_000;
const ELEMENTS_MAX = 1_000;
/** Of the items and details in one response, in characters. */
const TEXT_MAX = 512 * 1024;
/** With this many unfinished elements, later ones are returned only after some have finished. */
const OPEN_MAX = 20_000;

/**
 * Follows an array of any size with one call per batch of finished elements. The caller holds the
 * position, so it can continue on any server.
 */
export const waitElements = withView<"waitElements">(async ({ context, caller, request }) => {
  const found = await someElements(context, caller, request);
  if (!found.ok || !request.withOutput) return found;
  return ok({ ...found.value, elements: await withSmallOutputs(context, caller, found.value) });
});

async function someElements(
  context: ApiContext,
  caller: Caller,
  request: WaitElementsRequest,
): Promise<Result<WaitElementsResponse, NlError>> {
  const first = finishedElements(context, caller, request);
  if (!first.ok || first.value.elements.length > 0 || first.value.done) return first;
  if (context.jobChanges.size >= WAITERS_MAX) return err(overloaded());
  await someEnd(context, first.value.array?.id ?? "");
  if (context.stopping.aborted) return err(draining(context.nodeId));
  return finishedElements(context, caller, request);
}

function finishedElements(
  context: ApiContext,
  caller: Caller,
  request: WaitElementsRequest,
): Result<WaitElementsResponse, NlError> {
  const { view } = context.replica;
  const found = resolveJob(view, request.jobId);
  if (!found.ok) return found;
  const job = found.value;
  if (specOf(job.spec).array === null || isElement(job)) {
    return failWith("invalid_argument", `job ${job.id} is not an array`, `nl logs ${job.id}`);
  }
  const created = job.links?.elements?.created ?? 0;
  if (request.open.length > OPEN_MAX || request.open.some((position) => position >= created)) {
    return failWith("invalid_argument", "invalid positions", "use the last response's");
  }
  const { elements, next, open, waiter } = collect({ view, caller }, job, request);
  const why = elements.length > 0 ? null : whyWaiting(context);
  const { id } = waiter ?? job;
  const waiting = why?.of(id);
  return ok({
    array: briefJob(caller, job, view),
    elements,
    next,
    open,
    done: isJobFinished(job) && next >= created && open.length === 0,
    waitingFor: why?.inWords(id) ?? "",
    remedy: waiting?.remedy ?? "",
    nodeChange: changeMessage(waiting?.nodeChange),
  });
}

type Reading = { readonly view: ClusterView; readonly caller: Caller };

function collect({ view, caller }: Reading, array: Job, request: WaitElementsRequest) {
  const only = specOf(array.spec).array?.only ?? [];
  const elements: FinishedElement[] = [];
  let waiter: Job | undefined;
  let length = 0;
  const hasSpace = (): boolean => elements.length < ELEMENTS_MAX && length < TEXT_MAX;
  const take = (position: number): boolean => {
    if (!hasSpace()) return false;
    const index = only[position] ?? position;
    const job = view.element(array.id, index);
    if (job !== undefined && !isJobFinished(job)) {
      waiter ??= job;
      return false;
    }
    const element = job === undefined ? deleted(view, array, index) : finished(view, caller, job);
    length += (element.job?.arrayItem?.length ?? 0) + (element.job?.detail.length ?? 0);
    elements.push(element);
    return true;
  };
  const open = request.open.filter((position) => !take(position));
  const created = array.links?.elements?.created ?? 0;
  let { next } = request;
  for (; next < created && hasSpace() && open.length < OPEN_MAX; next++) {
    if (take(next)) continue;
    if (request.inOrder) break;
    open.push(next);
  }
  return { elements, next, open, waiter };
}

function finished(view: ClusterView, caller: Caller, job: Job): FinishedElement {
  const last = view.attemptsOf(job.id).at(-1);
  const hasOutput =
    last !== undefined && (last.stdoutBytes + last.stderrBytes > 0 || last.outputAtLeast);
  return { job: briefJob(caller, job, view), hasOutput };
}

/** Whether it wrote anything is no longer known. */
function deleted(view: ClusterView, array: Job, arrayIndex: number): FinishedElement {
  const expired = expiredElement(view, array, arrayIndex);
  const end = expired === undefined ? JobMessage.create() : endMessage(expired);
  return { job: { ...end, array: array.id, arrayIndex }, hasOutput: true };
}

/** Resolves when the array or one of its elements finishes, or when the wait must end. */
function someEnd({ platform, jobChanges, replica }: ApiContext, array: string): Promise<void> {
  const concernsArray = (id: JobId | null): boolean =>
    id === null || id === array || replica.view.jobs.get(id)?.links?.array === array;
  return firstOf(
    (finish) => platform.timers.after(WAIT_MILLIS, finish),
    (finish) => jobChanges.listenToEnds((id) => concernsArray(id) && finish()),
  );
}
