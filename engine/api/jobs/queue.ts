import type { QueuedJob } from "../../../proto/gen/nl/v1/queue.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { isBefore, type Waiting } from "../../state/store/pending-queue.ts";
import type { Handler } from "../operations/handler.ts";
import { withView } from "../operations/handler.ts";
import { readView } from "../pipeline/read.ts";
import { notACursor } from "./list-jobs.ts";
import { resolveJob } from "./resolve-job.ts";
import { whyWaiting } from "./why-waiting.ts";

const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 1_000;

/** Lists pending jobs in the order in which they will start. */
export const listQueue: Handler<"listQueue"> = async (context, caller, request) => {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const after = parseCursor(request.cursor);
  if (!after.ok) return after;
  const { view } = reading.value;
  const limit = Math.min(request.limit || LIMIT_DEFAULT, LIMIT_MAX);
  const why = whyWaiting(context);
  const jobs: QueuedJob[] = [];
  let last: QueuePosition | null = after.value;
  let nextCursor = "";
  for (const job of view.pending()) {
    if (last !== null && !isBefore(last, job)) continue;
    if (last !== null && jobs.length === limit) {
      nextCursor = `${last.submittedAt}.${last.queueKey}`;
      break;
    }
    last = job;
    const waiting = why.of(job.id);
    if (waiting === null) continue;
    jobs.push({ ...rowOf(job), position: waiting.position, waitingFor: waiting.words });
  }
  return ok({ jobs, total: view.counts.pending, index: view.appliedIndex, nextCursor });
};

/** Jobs may leave the queue between pages, but the relative order of two jobs never changes. */
type QueuePosition = Pick<Waiting, "submittedAt" | "queueKey">;

function parseCursor(text: string): Result<QueuePosition | null, NlError> {
  if (text === "") return ok(null);
  const [, submittedAt, queueKey] = /^(\d{1,16})\.(\d{1,16})$/.exec(text) ?? [];
  return submittedAt === undefined || queueKey === undefined
    ? err(notACursor())
    : ok({ submittedAt: Number(submittedAt) as UnixMillis, queueKey: Number(queueKey) });
}

function rowOf({ id, spec, principal, submittedAt }: Job) {
  const { name, priority } = specOf(spec);
  return { id, name, priority, principal, submittedAt };
}

export const explainJob = withView<"explainJob">(({ context, view, request }) => {
  const job = resolveJob(view, request.jobId);
  if (!job.ok) return job;
  const { id, state } = job.value;
  const why = whyWaiting(context);
  const waiting = why.of(id);
  return ok({
    id,
    state,
    position: waiting?.position ?? 0,
    waitingFor: why.inWords(id),
    nodes: [...(waiting?.nodes ?? [])],
  });
});
